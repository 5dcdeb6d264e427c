package io.raftlog.tools.cli.bench;

import io.raftlog.client.admin.Topic;
import io.raftlog.record.CompressionCodec;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.bench.Load;
import io.raftlog.tools.cli.command.Size;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The command-line options that define the load that a benchmark generates. */
final class BenchLoadOptions {
    private static final long WARM_UP_DIVISOR = 10;

    @Option(
            names = {"-n", "--records"},
            paramLabel = "N",
            description = "The number of measured records. Default: ${DEFAULT-VALUE}.")
    long records = 1_000_000;

    @Option(
            names = "--size",
            paramLabel = "BYTES",
            description = "The size of each value, as 1024, 1KB (1000) or 1KiB. Default: 1024.")
    Size size = new Size(1024);

    @Option(names = "--batch", paramLabel = "BYTES", description = "The size at which a batch is full. Default: 64KiB.")
    Size batch = new Size(64 * 1024);

    @Option(
            names = "--linger",
            paramLabel = "DURATION",
            description = "How long a record waits for others if no batch of its partition is in flight. Default: 0ms.")
    Duration linger = Duration.ZERO;

    @Option(
            names = {"--producers", "--clients"},
            paramLabel = "N",
            description = "The number of producers. Default: ${DEFAULT-VALUE}.")
    int producers = 1;

    @Option(
            names = "--rate",
            paramLabel = "R",
            description = "Records per second, kept even if the cluster is slower; latency is then measured from when a"
                    + " record is due. Default: as fast as they are accepted.")
    @Nullable
    Double rate;

    @Option(
            names = "--buffer",
            paramLabel = "BYTES",
            description = "Maximum unacknowledged bytes per producer. Default: 32MiB.")
    Size buffer = new Size(32 * 1024 * 1024);

    @Option(
            names = {"-z", "--compression"},
            paramLabel = "CODEC",
            description = "${COMPLETION-CANDIDATES}; values are random bytes, which no codec shrinks. Default:"
                    + " ${DEFAULT-VALUE}.")
    CompressionCodec codec = CompressionCodec.NONE;

    @Option(
            names = "--keys",
            paramLabel = "N",
            description = "The number of different keys. Default: records without keys.")
    int keys;

    @Option(
            names = "--warm-up",
            paramLabel = "N",
            description = "The number of records written before measuring. Default: a tenth.")
    @Nullable
    Long warmUp;

    @Option(names = "--seed", paramLabel = "N", description = "Seed of the random values. Default: ${DEFAULT-VALUE}.")
    long seed = 42;

    @Option(
            names = "--hgrm",
            paramLabel = "FILE",
            description = "Write the latency distribution for HdrHistogram's plotter.")
    @Nullable
    Path histogram;

    Load load(String topic, double defaultRate) {
        try {
            return new Load(
                    topic,
                    records,
                    size.toInt(),
                    batch.toInt(),
                    linger,
                    producers,
                    rate == null ? defaultRate : rate,
                    buffer.bytes(),
                    codec,
                    keys,
                    warmUp == null ? records / WARM_UP_DIVISOR : warmUp,
                    seed);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** The benchmark parameters in the JSON output. A {@code rate} of 0 means unlimited. */
    record Parameters(
            String topic,
            int partitions,
            int replicas,
            long records,
            long warmUp,
            int size,
            int batchBytes,
            long lingerMs,
            int producers,
            double rate,
            long bufferBytes,
            String compression,
            int keys,
            long seed) {
        static Parameters of(Load load, Topic target) {
            return new Parameters(
                    target.name(),
                    target.partitions().size(),
                    target.replicationFactor(),
                    load.records(),
                    load.warmUp(),
                    load.size(),
                    load.batchBytes(),
                    load.linger().toMillis(),
                    load.producers(),
                    load.rate(),
                    load.bufferBytes(),
                    load.compression().name().toLowerCase(Locale.ROOT),
                    load.keys(),
                    load.seed());
        }

        /** The parameters as text, printed before a result. */
        List<String> describe() {
            return List.of(
                    "topic " + topic,
                    Units.plural(partitions, "partition"),
                    Units.plural(replicas, "replica"),
                    Units.count(records) + " records of " + size + " B",
                    "warm-up " + Units.count(warmUp),
                    "batch " + batchBytes + " B",
                    "linger " + lingerMs + " ms",
                    Units.plural(producers, "producer"),
                    rate == 0 ? "rate unlimited" : String.format(Locale.ROOT, "rate %,.0f/s", rate),
                    "buffer " + bufferBytes + " B",
                    "compression " + compression,
                    keys == 0 ? "no keys" : Units.count(keys) + " keys",
                    "seed " + seed);
        }
    }
}
