package io.raftlog.demo;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.report.DemoVerdict;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.input.JsonField;
import io.raftlog.verify.RaftlogLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Implements {@code raftlog demo}. Writes records to three node processes, kills a partition leader with {@code kill
 * -9}, and compares the records that it reads back with those that were acknowledged.
 *
 * <p>Confined to one thread. The records are sent from a background thread.
 */
public final class Demo {
    private static final int PARTITIONS = 6;
    private static final int REPLICAS = 3;
    /** How long the nodes may take to start. */
    public static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    private static final long REQUEST_TIMEOUT_SECONDS = 60;

    private final RecordSource source;
    private final long killAfter;
    private final String topic;
    private final Consumer<String> progress;
    private final DemoAckGaps gaps = new DemoAckGaps();

    private Demo(RecordSource source, long killAfter, String topic, Consumer<String> progress) {
        this.source = source;
        this.killAfter = killAfter;
        this.topic = topic;
        this.progress = progress;
    }

    /** Creates a demo with generated records. {@code progress} is called for each step. */
    public static Demo generated(long records, int keys, Consumer<String> progress) {
        return new Demo(new GeneratedRecords(records, keys, 42), records / 2, "demo", progress);
    }

    /** Creates a demo that sends the lines of a file. Reads the file once to count them. */
    public static Demo ofFile(Path file, String keyField, Consumer<String> progress)
            throws IOException, InterruptedException {
        FileRecords source = new FileRecords(file, new JsonField(keyField));
        AtomicLong lines = new AtomicLong();
        source.forEach(record -> lines.incrementAndGet());
        if (lines.get() == 0) {
            throw new IOException(file + " is empty");
        }
        return new Demo(source, lines.get() / 2, "demo", progress);
    }

    /** Prints what the demo is about to do. */
    public void announce() {
        progress.accept(source.description() + " · " + PARTITIONS + " partitions · " + REPLICAS + " replicas");
    }

    /**
     * Runs the demo on a new cluster whose nodes are ready.
     *
     * @param start how long the nodes took to start
     */
    public DemoResult run(LocalCluster cluster, Duration start) throws Exception {
        step("nodes", "%s   ready in %s", processes(cluster), Units.duration(start));
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            client.admin()
                    .createTopic(NewTopic.of(topic).withPartitions(PARTITIONS).withReplicationFactor(REPLICAS))
                    .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            DemoWriter writer = new DemoWriter(
                    source, topic, PARTITIONS, partition -> gaps.acknowledged(partition, System.nanoTime()));
            long writingBegun = System.nanoTime();
            Killed killed = writeAndKill(cluster, client, writer);
            Duration writing = since(writingBegun);
            step(
                    "written",
                    "%s acknowledged in %s%s",
                    Units.count(writer.acknowledged()),
                    Units.duration(writing),
                    writer.duplicates() == 0
                            ? ""
                            : " · " + Units.count(writer.duplicates())
                                    + " of them by a retry, recognised and written once");
            if (writer.failed() > 0) {
                step(
                        "failed",
                        "%s records, the first: %s",
                        Units.count(writer.failed()),
                        String.valueOf(writer.firstFailure()));
            }
            long readingBegun = System.nanoTime();
            long read = writer.history().readBack(new RaftlogLibrary(cluster.clientConfig()));
            Duration took = since(readingBegun);
            step("read", "%s records from the beginning in %s", Units.count(read), Units.duration(took));
            int nodes = cluster.addresses().size();
            return result(nodes, writer, killed, writing, took, read);
        }
    }

    /** @param leaderOf the partitions that the node led when it was killed */
    private record Killed(int node, List<Integer> leaderOf) {}

    private Killed writeAndKill(LocalCluster cluster, RaftlogClient client, DemoWriter writer) throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            Future<?> writing = thread.submit((Callable<?>) () -> {
                writer.run(client);
                return null;
            });
            awaitAcknowledged(writer, writing);
            Killed killed = killLeader(cluster, client, writer);
            long begun = System.nanoTime();
            cluster.startNode(killed.node(), START_TIMEOUT, ready -> {});
            step(
                    "restart",
                    "node %d ready in %s, while writing continues",
                    killed.node(),
                    Units.duration(since(begun)));
            writing.get();
            return killed;
        } finally {
            thread.shutdownNow();
        }
    }

    private void awaitAcknowledged(DemoWriter writer, Future<?> writing) throws Exception {
        while (writer.acknowledged() < killAfter) {
            try {
                writing.get(1, TimeUnit.MILLISECONDS);
                return;
            } catch (TimeoutException e) {
                // The writer is still running. Check the count again.
            }
        }
    }

    private Killed killLeader(LocalCluster cluster, RaftlogClient client, DemoWriter writer) throws Exception {
        List<Topic.Partition> partitions =
                client.admin().listTopics().get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS).stream()
                        .filter(found -> found.name().equals(topic))
                        .flatMap(found -> found.partitions().stream())
                        .toList();
        int target = partitions.stream()
                .flatMap(partition -> partition.leader().stream().boxed())
                .collect(Collectors.groupingBy(leader -> leader, Collectors.counting()))
                .entrySet()
                .stream()
                .max(Comparator.comparingLong(led -> led.getValue()))
                .map(led -> led.getKey())
                .orElseThrow(() -> new IOException("no partition has a leader"));
        List<Integer> led = partitions.stream()
                .filter(partition -> partition.leader().orElse(0) == target)
                .map(Topic.Partition::partition)
                .toList();
        long acknowledged = writer.acknowledged();
        gaps.killed();
        cluster.kill(target);
        step(
                "kill -9",
                "node %d after %s acknowledged; it led %s %s",
                target,
                Units.count(acknowledged),
                led.size() == 1 ? "partition" : "partitions",
                led.stream().map(String::valueOf).collect(Collectors.joining(",")));
        return new Killed(target, led);
    }

    private DemoResult result(
            int nodes, DemoWriter writer, Killed killed, Duration writing, Duration reading, long read) {
        DemoAckGaps.Longest after = gaps.afterKill();
        return new DemoResult(
                source.description(),
                topic,
                PARTITIONS,
                REPLICAS,
                nodes,
                killed.node(),
                killed.leaderOf(),
                writer.acknowledged(),
                writer.failed(),
                writer.duplicates(),
                read,
                writing.toMillis() / 1e3,
                reading.toMillis() / 1e3,
                millis(after.cluster()),
                millis(after.worst()),
                after.partition(),
                millis(gaps.beforeKill().cluster()),
                writer.history().verdict());
    }

    /** Formats the result as the lines that the demo prints. */
    public static List<String> lines(DemoResult result) {
        DemoVerdict verdict = result.verdict();
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                Locale.ROOT,
                "verify: %s acknowledged · %s lost · %s duplicated · %s out of order · %s altered",
                Units.count(result.acknowledged()),
                Units.count(verdict.lost()),
                Units.count(verdict.duplicated()),
                Units.count(verdict.outOfOrder()),
                Units.count(verdict.altered())));
        lines.add(String.format(
                Locale.ROOT,
                "        writing paused for %,.0f ms, in partition %d for %,.0f ms (longest pause before the kill: %,.0f ms)",
                result.pauseMs(),
                result.worstPartition(),
                result.worstPartitionPauseMs(),
                result.pauseBeforeKillMs()));
        verdict.examples().forEach(example -> lines.add("        " + example));
        return lines;
    }

    private static String processes(LocalCluster cluster) {
        return cluster.nodes().stream()
                .map(node ->
                        node.id() + " pid " + node.pid().map(String::valueOf).orElse("-"))
                .collect(Collectors.joining(" · "));
    }

    @FormatMethod
    private void step(String what, @FormatString String format, Object... arguments) {
        progress.accept(String.format(Locale.ROOT, "  %-9s ", what) + String.format(Locale.ROOT, format, arguments));
    }

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    private static double millis(Duration duration) {
        return duration.toNanos() / 1e6;
    }
}
