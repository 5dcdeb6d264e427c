package io.raftlog.tools.cli.bench;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.bench.ConsumeBench;
import io.raftlog.tools.cli.command.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(name = "consume", description = "Read a topic from its beginning and measure the throughput.")
final class BenchConsume extends BenchSubcommand {
    @Option(
            names = {"-n", "--records"},
            paramLabel = "N",
            description = "Maximum number of records to read. Default: all.")
    long records = Long.MAX_VALUE;

    /** The command's output with {@code -o json}. */
    private record Report(Parameters parameters, ConsumeBench.Result result) {}

    private record Parameters(String topic, int partitions, int replicas, long maxRecords) {}

    @Override
    protected List<AccessCheck> permissions() {
        return List.of(AccessCheck.onTopic(Operation.READ, topicName()));
    }

    @Override
    protected ExitCode run() throws Exception {
        Topic target = ensureTopic(client());
        int count = target.partitions().size();
        List<String> parameters = new ArrayList<>(List.of(
                "topic " + target.name(),
                Units.plural(count, "partition"),
                Units.plural(target.replicationFactor(), "replica"),
                "1 consumer",
                records == Long.MAX_VALUE ? "all records" : "at most " + Units.count(records) + " records"));
        banner(parameters);
        ConsumeBench.Result result;
        try (Progress progress = Progress.of(stdio(), "consume", "records", -1)) {
            result = new ConsumeBench(client(), target).run(records, progress::at);
        }
        output().print(
                        new Report(new Parameters(target.name(), count, target.replicationFactor(), records), result),
                        report -> lines(report.result()));
        return ExitCode.OK;
    }

    private static List<String> lines(ConsumeBench.Result result) {
        List<String> lines = new ArrayList<>();
        lines.add(Units.count(result.records()) + " read · "
                + rate(result.recordsPerSecond(), result.megabytesPerSecond())
                + String.format(Locale.ROOT, " · first after %.1f ms", result.firstRecordMs()));
        lines.addAll(usage(result.nodes(), result.clientCpuSeconds()));
        return lines;
    }
}
