package io.raftlog.tools.cli.bench;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.bench.EndToEndBench;
import io.raftlog.tools.bench.Load;
import io.raftlog.tools.cli.command.Progress;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "e2e",
        description =
                "Write at a steady rate, read at the same time, and measure the latency from producer to consumer.")
final class BenchE2e extends BenchSubcommand {
    private static final double DEFAULT_RATE = 1000;

    @Mixin
    BenchLoadOptions options = new BenchLoadOptions();

    /** The command's output with {@code -o json}. */
    private record Report(BenchLoadOptions.Parameters parameters, EndToEndBench.Result result) {}

    @Override
    protected List<AccessCheck> permissions() {
        return List.of(
                AccessCheck.onTopic(Operation.WRITE, topicName()), AccessCheck.onTopic(Operation.READ, topicName()));
    }

    @Override
    protected ExitCode run() throws Exception {
        requireWritable(options.histogram);
        if (!spec.commandLine().getParseResult().hasMatchedOption("--records")) {
            // At the default rate, this many records take 30 seconds.
            options.records = 30_000;
        }
        Topic target = ensureTopic(client());
        Load load = options.load(target.name(), DEFAULT_RATE);
        BenchLoadOptions.Parameters parameters = BenchLoadOptions.Parameters.of(load, target);
        banner(parameters.describe());
        EndToEndBench.Result result;
        try (Progress progress = Progress.of(stdio(), "e2e", "records", load.records() + load.warmUp())) {
            result = new EndToEndBench(client(), target, load).run(progress::at);
        }
        output().print(
                        new Report(parameters, result),
                        report -> List.of(Units.count(report.result().records()) + " read · "
                                + String.format(
                                        Locale.ROOT,
                                        "%,.0f rec/s",
                                        report.result().recordsPerSecond())
                                + " · " + latency(report.result().latencyMs())));
        if (options.histogram != null) {
            writeHistogram(options.histogram, result.latencies());
        }
        return ExitCode.OK;
    }
}
