package io.raftlog.tools.cli.bench;

import io.raftlog.tools.Units;
import io.raftlog.tools.bench.kafka.TransactionBench;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "transactions",
        description = {
            "Commit transactions with Kafka's Java client, and measure their throughput, their latency, and the"
                    + " offset commit latency of another group.",
            "-b takes Kafka listener addresses. For comparisons, it can name any cluster that supports the Kafka"
                    + " protocol."
        })
final class BenchTransactions extends BenchSubcommand {
    private static final long WARM_UP_DIVISOR = 10;

    @Option(
            names = {"-n", "--transactions"},
            paramLabel = "N",
            description = "The number of measured transactions, over all producers. Default: ${DEFAULT-VALUE}.")
    long transactions = 10_000;

    @Option(
            names = "--producers",
            paramLabel = "N",
            description = "Producers, each with one transaction in flight. Default: ${DEFAULT-VALUE}.")
    int producers = 1;

    @Option(
            names = "--records",
            paramLabel = "N",
            description = "The number of records in each transaction, spread over the partitions."
                    + " Default: ${DEFAULT-VALUE}.")
    int records = 3;

    @Option(names = "--size", paramLabel = "BYTES", description = "The size of each value. Default: 100.")
    Size size = new Size(100);

    /** The command's output with {@code -o json}. */
    private record Report(TransactionBench.Parameters parameters, TransactionBench.Result result) {}

    @Override
    protected ExitCode run() throws Exception {
        String servers = kafkaServers();
        Map<String, Object> connection = new HashMap<>(kafkaSettings());
        connection.put("bootstrap.servers", servers);
        TransactionBench.Parameters parameters = parameters(connection);
        banner(List.of(
                "topic " + parameters.topic(),
                Units.plural(parameters.partitions(), "partition"),
                Units.plural(producers, "producer"),
                Units.count(transactions) + " transactions of " + Units.plural(records, "record") + " of "
                        + parameters.size() + " B",
                "warm-up " + Units.count(parameters.warmUp())));
        TransactionBench.Result result;
        try (Progress progress = Progress.of(stdio(), "transactions", "committed", transactions)) {
            result = new TransactionBench(connection, parameters).run(progress::at);
        } catch (ExecutionException e) {
            throw CommandFailure.failed("a transaction failed: " + e.getCause());
        }
        output().print(
                        new Report(parameters, result),
                        report -> List.of(
                                Units.count(result.transactions()) + " committed · "
                                        + String.format(
                                                Locale.ROOT, "%,.0f transactions/s", result.transactionsPerSecond())
                                        + " · " + latency(result.latencyMs()),
                                "commits of another group · alone " + latency(result.commitsAloneMs()),
                                "  beside the transactions · " + latency(result.commitsBesideMs())));
        return ExitCode.OK;
    }

    private TransactionBench.Parameters parameters(Map<String, Object> connection) throws InterruptedException {
        try {
            return new TransactionBench.Parameters(
                    topicName(),
                    TransactionBench.partitions(connection, topicName(), partitionCount()),
                    producers,
                    transactions,
                    records,
                    size.toInt(),
                    transactions / WARM_UP_DIVISOR);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw CommandFailure.failed(String.valueOf(e.getMessage()), "-b must name Kafka listener addresses");
        }
    }
}
