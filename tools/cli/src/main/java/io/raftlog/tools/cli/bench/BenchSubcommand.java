package io.raftlog.tools.cli.bench;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.bench.BenchTopic;
import io.raftlog.tools.bench.ClusterUsage;
import io.raftlog.tools.bench.Latency;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The base of the bench commands: topic options and output. */
abstract class BenchSubcommand extends Subcommand {
    private static final int MAX_REPLICAS = 3;
    private static final int DEFAULT_PARTITIONS = 6;

    @Parameters(
            arity = "0..1",
            paramLabel = "TOPIC",
            description = "Default: bench-P, where P is the number of partitions.")
    @Nullable
    String topic;

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "P",
            description =
                    "Creates the topic with this many partitions and 3 replicas if it does not exist. Default: 6, if"
                            + " no topic is given.")
    @Nullable
    Integer partitions;

    final Topic ensureTopic(RaftlogClient client) {
        int nodes = client.admin().describeCluster().join().nodes().size();
        return BenchTopic.ensure(client.admin(), topicName(), partitionCount(), Math.min(MAX_REPLICAS, nodes));
    }

    final String topicName() {
        return topic == null ? "bench-" + partitionCount().orElseThrow() : topic;
    }

    /** The partition count with which a missing topic is created; empty if the topic must exist. */
    private OptionalInt partitionCount() {
        if (partitions != null) {
            return OptionalInt.of(partitions);
        }
        return topic == null ? OptionalInt.of(DEFAULT_PARTITIONS) : OptionalInt.empty();
    }

    /** Prints the benchmark parameters. They go to standard output in text mode, and to standard error otherwise. */
    final void banner(List<String> parameters) {
        String line = String.join(" · ", parameters);
        if (output().format().isText()) {
            print(line);
        } else {
            say(line);
        }
    }

    static String rate(double recordsPerSecond, double megabytesPerSecond) {
        return String.format(Locale.ROOT, "%,.0f rec/s · %,.1f MB/s", recordsPerSecond, megabytesPerSecond);
    }

    static String latency(Latency ms) {
        return String.format(
                Locale.ROOT,
                "p50 %s · p95 %s · p99 %s · p99.9 %s · max %s ms",
                digits(ms.p50()),
                digits(ms.p95()),
                digits(ms.p99()),
                digits(ms.p999()),
                digits(ms.max()));
    }

    /** Formats the resource usage of the nodes and the client. Returns no lines if the nodes run on other machines. */
    static List<String> usage(Optional<ClusterUsage> usage, double clientCpuSeconds) {
        List<String> lines = new ArrayList<>();
        usage.ifPresent(used -> {
            lines.add(String.format(
                    Locale.ROOT,
                    "nodes: CPU %.1f s · written %s, write amplification %.2f · resident %s",
                    used.cpuSeconds(),
                    Units.bytes(used.writtenBytes()),
                    used.writtenPerByte(),
                    used.nodes().stream()
                            .map(node -> Units.bytes(node.residentBytes()))
                            .collect(Collectors.joining(", "))));
            lines.add(String.format(Locale.ROOT, "client: CPU %.1f s", clientCpuSeconds));
        });
        return lines;
    }

    /**
     * Checks that the histogram file is writable, so that the command fails before the benchmark rather than after it.
     */
    final void requireWritable(@Nullable Path histogram) {
        if (histogram != null) {
            try {
                Files.newOutputStream(resolved(histogram), StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                        .close();
            } catch (IOException e) {
                throw CommandFailure.usage("--hgrm: cannot write " + histogram, "its folder must exist");
            }
        }
    }

    /** Writes the full distribution for HdrHistogram's plotter: milliseconds by percentile. */
    final void writeHistogram(Path file, Histogram nanos) {
        try (PrintStream out = new PrintStream(Files.newOutputStream(resolved(file)), false, StandardCharsets.UTF_8)) {
            nanos.outputPercentileDistribution(out, 1e6);
            if (out.checkError()) {
                throw CommandFailure.failed("cannot write " + file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    private Path resolved(Path file) {
        return stdio().directory().resolve(file);
    }

    private static String digits(double millis) {
        return String.format(Locale.ROOT, millis < 10 ? "%.2f" : millis < 100 ? "%.1f" : "%.0f", millis);
    }
}
