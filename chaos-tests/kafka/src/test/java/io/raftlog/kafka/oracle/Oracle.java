package io.raftlog.kafka.oracle;

import io.raftlog.kafka.oracle.KnownDifference.Match;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Utils;

/**
 * Runs scenarios against one Kafka broker and one raftlog node, and compares the responses.
 *
 * <p>Confined to one thread.
 */
final class Oracle implements AutoCloseable {
    private static final int MAX_LINE_LENGTH = 1_500;

    /**
     * Describes the first exchange of a run with a difference that {@code differences.yaml} does not list.
     *
     * @param summary a text that is equal for all runs that show the same defect
     * @param report the differences, and a transcript of all exchanges so far
     */
    record Mismatch(String summary, String report) {}

    /** @param failure the exception that ended the scenario early, or null */
    private record Run(List<Exchange> exchanges, Throwable failure) {}

    private final Path directory;
    private final Broker kafka;
    private final Broker raftlog;
    private final Map<Scenario, Set<String>> compared = new EnumMap<>(Scenario.class);
    private final Set<Match> used = new HashSet<>();
    private int runs;

    /** @param directory the directory for the data and logs of both brokers. Its contents are deleted first */
    Oracle(Path directory) throws IOException {
        this.directory = directory.toAbsolutePath();
        Utils.delete(directory.toFile());
        kafka = Broker.kafka(this.directory.resolve("kafka"));
        raftlog = Broker.raftlog(this.directory.resolve("raftlog"));
        // The raftlog node is a separate process, which would keep running if this JVM were terminated.
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        kafka.awaitReady();
        raftlog.awaitReady();
    }

    Optional<Mismatch> compare(Scenario scenario, long seed) {
        int number = ++runs;
        long startMs = System.currentTimeMillis();
        var running = CompletableFuture.supplyAsync(
                () -> run(kafka, scenario, number, seed, startMs), task -> new Thread(task, "kafka-session").start());
        Run actual = run(raftlog, scenario, number, seed, startMs);
        Run expected = running.join();

        var transcript = new StringBuilder(scenario + " with seed " + seed + ", logs in " + directory + "\n");
        for (int i = 0;
                i < Math.min(expected.exchanges().size(), actual.exchanges().size());
                i++) {
            Exchange left = expected.exchanges().get(i);
            Exchange right = actual.exchanges().get(i);
            transcript.append(line(i + " " + left.printRequest())).append(line("  Kafka:   " + left.response()));
            if (!left.kind().equals(right.kind())) {
                return mismatch(scenario + " sent different requests", line(right.printRequest()), transcript);
            }
            compared.computeIfAbsent(scenario, _ -> new HashSet<>()).add(left.kind());
            List<Difference> unknown = new ArrayList<>();
            List<Difference> diverging = new ArrayList<>();
            for (Difference difference : Difference.between(left.response(), right.response())) {
                Optional<Match> match = KnownDifference.ALL.stream()
                        .flatMap(known -> known.matches().stream())
                        .filter(each -> each.covers(left, difference))
                        .findFirst();
                match.ifPresentOrElse(used::add, () -> unknown.add(difference));
                match.filter(Match::diverges).ifPresent(each -> diverging.add(difference));
            }
            unknown.removeIf(difference -> diverging.stream().anyMatch(difference::mayFollowFrom));
            if (!unknown.isEmpty()) {
                transcript.append(line("  raftlog: " + right.response()));
                String summary = left.api().name + " "
                        + unknown.get(0).toString().replaceAll("\\[[^]]*]|\\{.*}|(?<!-)\\b\\d+|run\\d+", "_");
                String all = unknown.stream()
                        .limit(12)
                        .map(each -> line("  " + each))
                        .collect(Collectors.joining());
                return mismatch(summary, line(left.printRequest()) + all, transcript);
            } else if (!diverging.isEmpty()) {
                return Optional.empty();
            }
        }
        for (Run run : List.of(expected, actual)) {
            if (run.failure() != null) {
                String summary = scenario + " failed on " + (expected.failure() != null ? "Kafka" : "raftlog");
                return mismatch(summary, Utils.stackTrace(run.failure()), transcript);
            }
        }
        return expected.exchanges().size() == actual.exchanges().size()
                ? Optional.empty()
                : mismatch(scenario + " sent more requests to one broker", "", transcript);
    }

    private static Optional<Mismatch> mismatch(String summary, String details, CharSequence transcript) {
        return Optional.of(new Mismatch(summary, line(summary) + details + "\n" + transcript));
    }

    private static String line(String text) {
        return (text.length() > MAX_LINE_LENGTH ? text.substring(0, MAX_LINE_LENGTH) + " ..." : text) + "\n";
    }

    private static Run run(Broker broker, Scenario scenario, int number, long seed, long startMs) {
        try (var session = new Session(broker, number, seed, startMs)) {
            Throwable failure = null;
            try {
                scenario.script.accept(session);
            } catch (RuntimeException | AssertionError e) {
                // Compare the exchanges anyway: an earlier difference is usually the cause, and is more informative.
                failure = e;
            }
            session.calls().forEach(Connection.Call::get);
            var aliases = new Aliases(session.name(""), broker.address, startMs, System.currentTimeMillis());
            List<Exchange> exchanges = new ArrayList<>();
            session.calls().forEach(call -> exchanges.add(Exchange.of(call, aliases, exchanges.size())));
            return new Run(exchanges, failure);
        } finally {
            broker.deleteTopics();
        }
    }

    /**
     * Returns the request versions that raftlog advertises but no run has compared yet, formatted by
     * {@link Exchange#kind}.
     */
    Set<String> notCompared() {
        Set<String> kinds = new TreeSet<>();
        for (var advertised : raftlog.<ApiVersionsResponseData>send(new ApiVersionsRequestData(), 0)
                .apiKeys()) {
            ApiKeys api = ApiKeys.forId(advertised.apiKey());
            // Both brokers advertise versions of Produce that neither serves (KAFKA-18659).
            for (int version = Math.max(advertised.minVersion(), api.oldestVersion());
                    version <= advertised.maxVersion();
                    version++) {
                kinds.add(Exchange.kind(api, version));
            }
        }
        compared.values().forEach(kinds::removeAll);
        return kinds;
    }

    /** Returns the request versions that runs of this scenario have compared, formatted by {@link Exchange#kind}. */
    Set<String> comparedBy(Scenario scenario) {
        return Collections.unmodifiableSet(compared.getOrDefault(scenario, Set.of()));
    }

    /** The patterns of {@code differences.yaml} that no run has matched so far. */
    List<Match> unusedMatches() {
        return KnownDifference.ALL.stream()
                .flatMap(known -> known.matches().stream())
                .filter(match -> !used.contains(match))
                .toList();
    }

    @Override
    public void close() {
        try (kafka;
                raftlog) {
            // The try statement closes both brokers, even if closing one fails.
        }
    }
}
