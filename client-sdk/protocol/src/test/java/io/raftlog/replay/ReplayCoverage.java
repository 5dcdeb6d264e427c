package io.raftlog.replay;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.analysis.IClassCoverage;
import org.jacoco.core.analysis.IMethodCoverage;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.data.SessionInfoStore;
import org.jacoco.core.instr.Instrumenter;
import org.jacoco.core.runtime.IRuntime;
import org.jacoco.core.runtime.LoggerRuntime;
import org.jacoco.core.runtime.RuntimeData;

/**
 * Replays the logs of all releases, and finds the branches that they do not take. A {@link RecordedLog} cannot notice
 * a rule that it never triggers, such as a new limit. But the rule adds such a branch.
 *
 * <p>This is a class loader with a second copy of raftlog's classes, of which JaCoCo instruments some.
 */
public final class ReplayCoverage extends ClassLoader {
    private static final Pattern LAMBDA = Pattern.compile("lambda\\$(.*)\\$\\d+");

    private final IRuntime runtime = new LoggerRuntime();
    private final Pattern measured;
    private final Map<String, byte[]> originals = new HashMap<>();

    private ReplayCoverage(Pattern measured) {
        super(ReplayCoverage.class.getClassLoader());
        this.measured = measured;
    }

    /**
     * Throws {@link AssertionError} if an entry has another result than in its release, or if the replay enters a method
     * and misses one of its branches. A lambda counts for its method.
     *
     * @param replica has a constructor without parameters
     * @param measured a regular expression for the names of the classes to measure
     * @param excused has a line {@code Class.method COUNT REASON} for each method with branches that no log can take
     */
    public static void assertReleasesReplay(
            Class<? extends RecordedLog.Replica> replica, String measured, String excused) throws Exception {
        SortedMap<String, List<Integer>> missed = replayReleases(replica, measured);
        excused.lines().map(line -> line.split(" +", 3)).forEach(excuse -> {
            List<Integer> lines = missed.computeIfAbsent(excuse[0], method -> List.of());
            if (lines.size() == Integer.parseInt(excuse[1])) {
                missed.remove(excuse[0]);
            }
        });
        if (!missed.isEmpty()) {
            throw new AssertionError("""
                    The recorded logs miss other branches than the test excuses. The lines, by method: %s
                    If one is a new rule or limit, nodes of a release would apply the same entry differently. Decide at the \
                    proposer, or only from a new cluster level on: see CONTRIBUTING.md.""".formatted(missed));
        }
    }

    /** Returns the line of each missed branch, by method. */
    private static SortedMap<String, List<Integer>> replayReleases(
            Class<? extends RecordedLog.Replica> replica, String measured) throws Exception {
        var loader = new ReplayCoverage(Pattern.compile(measured));
        var data = new RuntimeData();
        loader.runtime.startup(data);
        var executed = new ExecutionDataStore();
        try {
            Constructor<?> constructor = loader.loadClass(replica.getName()).getDeclaredConstructor();
            constructor.setAccessible(true);
            RecordedLog.replayAll(RecordedLog.RELEASES, (RecordedLog.Replica) constructor.newInstance());
            data.collect(executed, new SessionInfoStore(), false);
        } finally {
            loader.runtime.shutdown();
        }
        var coverage = new CoverageBuilder();
        var analyzer = new Analyzer(executed, coverage);
        loader.originals.remove(replica.getName());
        for (Map.Entry<String, byte[]> original : loader.originals.entrySet()) {
            analyzer.analyzeClass(original.getValue(), original.getKey());
        }
        SortedMap<String, List<Integer>> missed = new TreeMap<>();
        coverage.getClasses().forEach(type -> addMissed(type, missed));
        return missed;
    }

    private static void addMissed(IClassCoverage type, Map<String, List<Integer>> missed) {
        String simpleName = type.getName().substring(type.getName().lastIndexOf('/') + 1);
        Set<String> entered = new HashSet<>();
        for (IMethodCoverage method : type.getMethods()) {
            if (isEntered(method)) {
                entered.add(method.getName());
            }
        }
        for (IMethodCoverage method : type.getMethods()) {
            String name = LAMBDA.matcher(method.getName()).replaceAll("$1");
            List<Integer> lines = new ArrayList<>();
            if (isEntered(method)) {
                for (int line = method.getFirstLine(); line <= method.getLastLine(); line++) {
                    lines.addAll(Collections.nCopies(
                            method.getLine(line).getBranchCounter().getMissedCount(), line));
                }
            } else if (!name.equals(method.getName()) && entered.contains(name)) {
                // A lambda that never runs is the missed branch of an Optional or a stream.
                lines.add(method.getFirstLine());
            }
            if (!lines.isEmpty()) {
                missed.computeIfAbsent(simpleName + "." + name, key -> new ArrayList<>())
                        .addAll(lines);
            }
        }
    }

    private static boolean isEntered(IMethodCoverage method) {
        return method.getInstructionCounter().getCoveredCount() > 0;
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.raftlog.") || name.startsWith(RecordedLog.class.getName())) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = in.readAllBytes();
            if (measured.matcher(name).matches()) {
                originals.put(name, bytes);
                bytes = new Instrumenter(runtime).instrument(bytes, name);
            }
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
