package io.raftlog.broker.api;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.protocol.v1.AcquireRecordsRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A request for records of a queue. {@link Demand} documents the limits on records, which here are for all partitions together.
 *
 * <p>Immutable.
 *
 * @param acknowledgements are applied first, and share a Raft entry with the acquisition
 * @param idle whether the worker says that it has no record. Kafka's protocol cannot, so {@link MemberReservations} finds out
 * @param maxBytes exceeded if the first batch alone is larger
 * @param known a batch of each partition that the worker has kept
 */
public record AcquireRequest(
        QueueWorker worker,
        Map<PartitionId, List<Acknowledgement>> acknowledgements,
        List<PartitionId> partitions,
        int maxRecords,
        boolean wholeBatches,
        boolean idle,
        int maxBytes,
        Duration maxWait,
        Map<PartitionId, AcquireRecordsRequest.KnownBatch> known) {}
