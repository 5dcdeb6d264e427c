package io.raftlog.verify;

import io.raftlog.client.RebalanceListener;
import io.raftlog.model.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * What a run needs of a client library. Failures are {@link io.raftlog.client.error.RaftlogException}s, whichever library it
 * is: the history has their codes, and whether the operation may have had an effect.
 *
 * <p>Thread-safe. Whatever it opens has connections of its own, and is confined to one thread.
 */
public interface ClientLibrary extends Processor {
    /** How long a sender waits for more records of a batch. */
    Duration LINGER = Duration.ofMillis(2);

    /**
     * @param deliveryTimeout after which an unanswered record fails
     * @param maxBlock how long a call of {@code send} may block
     */
    RecordSender sender(Duration deliveryTimeout, Duration maxBlock);

    /** For partitions that it is told. */
    RecordReader reader();

    /** A member of a consumer group, from its first poll on. It commits only when it is told to. */
    RecordReader member(String group, String topic, RebalanceListener listener);

    /**
     * Makes producers of transactions of their transactional id, the latest of which fences the others. Empty if the library leaves
     * transactions to members of groups.
     */
    Optional<Function<String, TransactionalSender>> transactionalSenders();

    /** Clients for what only this library can do. Their topics and groups have names of {@link WorkloadPlan#ownName}. */
    default List<Client> ownWorkloads(WorkloadPlan plan, Journal journal, Stop stop) {
        return List.of();
    }

    /** For the topics of one run. */
    ClusterHealth health(WorkloadPlan workload);

    /** How many nodes the cluster has. */
    int nodes() throws IOException;

    /** Without retention, which would look like loss. */
    void createTopic(WorkloadPlan workload) throws IOException;

    /** Deletes the topics and groups of a run. */
    void delete(WorkloadPlan workload) throws IOException;

    /** What the group of a run has committed. */
    Map<TopicPartition, Long> committed(WorkloadPlan workload) throws IOException;
}
