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
 * Abstracts the client library that the workloads use: raftlog's or Kafka's. Every implementation reports failures as
 * {@link io.raftlog.client.error.RaftlogException}, because the history records the error code and whether the
 * operation may have taken effect.
 *
 * <p>Thread-safe. Each producer and consumer has its own connections, and is confined to one thread.
 */
public interface ClientLibrary extends Processor {
    /** The linger time of all producers. */
    Duration LINGER = Duration.ofMillis(2);

    /**
     * @param deliveryTimeout how long a record may stay unacknowledged before it fails
     * @param maxBlock how long a call of {@code send} may block
     */
    RecordSender sender(Duration deliveryTimeout, Duration maxBlock);

    /** Creates a consumer that uses manual partition assignment. */
    RecordReader reader();

    /** Creates a consumer that joins the group with its first poll. Auto-commit is disabled. */
    RecordReader member(String group, String topic, RebalanceListener listener);

    /**
     * Returns a function that creates a transactional producer for a transactional id, fencing earlier producers with
     * that id. Returns empty if the library has no standalone transactional producer, and supports transactions only in
     * group consumers.
     */
    Optional<Function<String, TransactionalSender>> transactionalSenders();

    /** Workloads that only this library supports. Their topics and groups are named by {@link WorkloadPlan#ownName}. */
    default List<WorkloadClient> ownWorkloads(WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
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

    /** Returns the committed offsets of the workload's consumer group. */
    Map<TopicPartition, Long> committed(WorkloadPlan workload) throws IOException;
}
