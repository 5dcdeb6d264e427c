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
 * What a run needs of a client library. Every implementation reports failures as
 * {@link io.raftlog.client.error.RaftlogException}, because the history records the error code and whether the
 * operation may have had an effect.
 *
 * <p>Thread-safe. Each producer and consumer has its own connections, and is confined to one thread.
 */
public interface ClientLibrary extends Processor {
    /** How long a sender waits for more records of a batch. */
    Duration LINGER = Duration.ofMillis(2);

    /**
     * @param deliveryTimeout how long a record may stay unacknowledged before it fails
     * @param maxBlock how long a call of {@code send} may block
     */
    RecordSender sender(Duration deliveryTimeout, Duration maxBlock);

    /** A consumer with manually assigned partitions. */
    RecordReader reader();

    /** A member of a consumer group, from its first poll on. It does not commit automatically. */
    RecordReader member(String group, String topic, RebalanceListener listener);

    /**
     * A factory of transactional producers by transactional id; a new producer fences the earlier ones. Empty if the
     * library has transactions only for group members.
     */
    Optional<Function<String, TransactionalSender>> transactionalSenders();

    /** Workloads that only this library supports. Their topics and groups are named by {@link WorkloadPlan#ownName}. */
    default List<WorkloadClient> ownWorkloads(WorkloadPlan plan, Journal journal, StopSignal stop) {
        return List.of();
    }

    /** A health check for the topics of a run. */
    ClusterHealth health(WorkloadPlan workload);

    /** The number of nodes in the cluster. */
    int nodes() throws IOException;

    /** Creates the topic with unlimited retention, because expired records would look like data loss. */
    void createTopic(WorkloadPlan workload) throws IOException;

    /** Deletes the topics and groups of a run. */
    void delete(WorkloadPlan workload) throws IOException;

    /** The committed offsets of a run's group. */
    Map<TopicPartition, Long> committed(WorkloadPlan workload) throws IOException;
}
