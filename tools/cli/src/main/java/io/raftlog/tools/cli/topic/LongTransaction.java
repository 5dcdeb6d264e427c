package io.raftlog.tools.cli.topic;

import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * A long-running transaction that holds back a topic's last stable offset.
 *
 * @param partitions the partitions of the topic that are part of the transaction
 */
record LongTransaction(String id, long ageMs, List<Integer> partitions) {
    private static final Duration MIN_REPORTED_AGE = Duration.ofSeconds(5);

    /**
     * The topic's long-running transactions. Returns none if transactions cannot be listed, so that {@code topic
     * describe} still succeeds.
     */
    static List<LongTransaction> of(Subcommand command, String topic) throws Exception {
        try {
            return of(command.await(command.admin().listTransactions()), topic);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RaftlogException) {
                return List.of();
            }
            throw e;
        }
    }

    static List<LongTransaction> of(List<TransactionListing> all, String topic) {
        return all.stream()
                .filter(listed -> listed.age().compareTo(MIN_REPORTED_AGE) > 0)
                .map(listed -> new LongTransaction(listed.id(), listed.age().toMillis(), partitions(listed, topic)))
                .filter(transaction -> !transaction.partitions().isEmpty())
                .toList();
    }

    private static List<Integer> partitions(TransactionListing listed, String topic) {
        return listed.partitions().stream()
                .filter(partition -> partition.topic().equals(topic))
                .map(TopicPartition::partition)
                .sorted()
                .toList();
    }

    List<String> lines() {
        return List.of(
                "readers of " + partitions.stream().map(String::valueOf).collect(Collectors.joining(","))
                        + " wait for a transaction that began " + Units.duration(Duration.ofMillis(ageMs)) + " ago",
                "  show its owner: " + ShellCommand.of("transaction describe", id));
    }
}
