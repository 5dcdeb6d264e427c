package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.code_intelligence.jazzer.sanitizers.Constants;
import io.raftlog.common.FileTree;
import io.raftlog.common.JavaProgram;
import io.raftlog.tier.LongRunning;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Searches for inputs that break one of the {@code Laws}, with one Jazzer process per {@code Surface}. The inputs that
 * reached new code stay in {@code target/fuzz}, and the next search continues from them.
 */
@LongRunning("searches for as long as raftlog.fuzz.seconds says")
class FuzzSearchTest {
    /** The duration of the whole search. The surfaces share it by their weights. */
    private static final int SECONDS = Integer.getInteger("raftlog.fuzz.seconds", 420);

    private static final Path SHARED_MEMORY = Path.of("/dev/shm");
    private static final long MIN_SHARED_MEMORY_BYTES = 1L << 30;

    /** The generated message classes. They are not instrumented, because that is slow and they have no logic. */
    private static final String GENERATED = String.join(
            File.pathSeparator, "io.raftlog.metadata.v1.**", "org.apache.kafka.coordinator.group.generated.**");

    /** A shorter search runs without the optimizing JIT compiler, which would cost more time than it saves. */
    private static final int MIN_OPTIMIZED_SECONDS = 120;

    private static final List<String> JVM_OPTIONS = List.of(
            // The node must not resolve the host names that inputs contain.
            "-Djdk.net.hosts.file=/dev/null",
            // Jazzer enables assertions. Ratis' assertions fail on forged messages that are otherwise harmless.
            "-da:org.apache.ratis...",
            // Findings are told apart by their stack traces.
            "-XX:-OmitStackTraceInFastThrow",
            "-XX:+UseSerialGC");

    static List<Surface> surfaces() {
        String selected = System.getProperty("raftlog.fuzz.targets", "");
        return selected.isEmpty()
                ? List.of(Surface.values())
                : Arrays.stream(selected.toUpperCase(Locale.ROOT).split(","))
                        .map(Surface::valueOf)
                        .toList();
    }

    @ParameterizedTest
    @MethodSource("surfaces")
    void noInputBreaksALaw(Surface surface) throws Exception {
        Path results = Path.of("target", "fuzz", surface.label());
        Files.createDirectories(results.resolve(Search.CORPUS));
        Path findings = results.resolve(Search.FINDINGS);
        Files.deleteIfExists(findings);
        Path log = results.resolve("jazzer.log");
        // An fsync on a real disk would take most of the time of each input.
        Path data = SHARED_MEMORY.toFile().getUsableSpace() > MIN_SHARED_MEMORY_BYTES
                ? Files.createTempDirectory(SHARED_MEMORY, "raftlog-")
                : Files.createTempDirectory(results, "data-");
        Process jazzer =
                jazzer(surface, data, results).redirectOutput(log.toFile()).start();
        try {
            int status = jazzer.waitFor();
            List<String> lines = Inputs.text(Files.readAllBytes(log)).lines().toList();
            lines.stream()
                    .filter(line -> line.contains("\tINITED ") || line.contains("\tDONE "))
                    .forEach(line -> System.out.println(surface + " " + line));
            if (Files.exists(findings)) {
                fail("see " + findings.toAbsolutePath() + "\n" + Inputs.text(Files.readAllBytes(findings)));
            }
            assertThat(status)
                    .as("the exit status; see %s", log.toAbsolutePath())
                    .isZero();
        } finally {
            jazzer.destroyForcibly().waitFor();
            FileTree.delete(data);
        }
    }

    private static ProcessBuilder jazzer(Surface surface, Path data, Path results) throws ClassNotFoundException {
        int weights = surfaces().stream().mapToInt(Surface::weight).sum();
        int seconds = Math.max(1, SECONDS * surface.weight() / weights);
        String instrumented = String.join(File.pathSeparator, surface.instrumented());
        ProcessBuilder jazzer = JavaProgram.withHeap(
                "512m",
                Class.forName("com.code_intelligence.jazzer.Jazzer", false, FuzzSearchTest.class.getClassLoader()),
                "--target_class=" + JazzerEntry.class.getName(),
                "--target_args=" + surface + " " + data + " " + results,
                "--instrumentation_includes=" + instrumented,
                "--instrumentation_excludes=" + GENERATED,
                "--trace=" + (surface.isRaw() ? "cmp" : "cov"),
                "--custom_hooks=" + FastTimers.class.getName(),
                "--custom_hook_includes=io.raftlog.broker.api.*",
                // The sanitizers look for injections into SQL, scripts and the like, and slow down every start.
                "--disabled_hooks=" + String.join(File.pathSeparator, Constants.SANITIZER_HOOK_NAMES),
                "--reproducer_path=" + results,
                "-artifact_prefix=" + results + "/",
                "-dict=" + results.resolve(Search.DICTIONARY),
                "-max_total_time=" + seconds,
                "-max_len=" + (surface.isRaw() ? 4_096 : Grammar.MAX_RECIPE_BYTES),
                "-keep_seed=1",
                "-use_counters=" + (surface.isRaw() ? 1 : 0),
                // Do not shorten a recipe (the bytes that a Grammar expands): later mutations need its zeros.
                "-reduce_inputs=" + (surface.isRaw() ? 1 : 0),
                // Prefer fast inputs, because an input that opens replicas takes a hundred times as long.
                "-entropic_scale_per_exec_time=1",
                "-timeout=120",
                results.resolve(Search.CORPUS).toString());
        jazzer.environment().put("JAZZER_MAX_NUM_COUNTERS", String.valueOf(Coverage.MAX_COUNTERS));
        jazzer.command().addAll(1, JVM_OPTIONS);
        if (seconds >= MIN_OPTIMIZED_SECONDS) {
            jazzer.command().remove("-XX:TieredStopAtLevel=1");
        }
        return jazzer;
    }
}
