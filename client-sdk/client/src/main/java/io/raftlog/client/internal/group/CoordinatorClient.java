package io.raftlog.client.internal.group;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the requests of group members to the group coordinator. Futures fail with
 * {@link io.raftlog.client.internal.routing.CallFailedException}, and complete on threads that must not be blocked.
 *
 * <p>Thread-safe.
 */
public interface CoordinatorClient {
    CompletableFuture<MemberHeartbeatResponse> heartbeat(
            MemberProfile member, MemberHeartbeat heartbeat, Progress progress);

    /**
     * Long-polls for a change of the member's assignment. Completes with true as soon as a heartbeat would return a new
     * assignment, and with false after {@code maxWait} or if the coordinator is unreachable.
     */
    CompletableFuture<Boolean> awaitAssignmentChange(MemberProfile member, Duration maxWait);

    /**
     * Commits the given offsets. Each is the offset of the next record to process in its partition. Completes with the
     * failures of the partitions whose offset was not committed.
     *
     * @param rewind whether an offset may be lower than the committed one
     */
    CompletableFuture<Map<PartitionId, Failure>> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, boolean rewind);

    /**
     * Fetches the committed offset of each partition. If a pending transaction contains an offset for one of the
     * partitions, the future completes only after that transaction has been committed or aborted.
     */
    CompletableFuture<Map<PartitionId, CommittedOffset>> committed(
            MemberIdentity member, Collection<PartitionId> partitions);

    /**
     * Begins a transaction that writes to the given partitions. If the member's previous transaction is still open, it
     * is aborted. Once the future completes, that previous transaction cannot be committed.
     */
    CompletableFuture<ProducerIdentity> begin(
            MemberIdentity member, Collection<PartitionId> partitions, Duration timeout);

    /**
     * Commits a transaction atomically with offsets. If the call fails, the outcome of the transaction is unknown until
     * the member has begun its next transaction.
     */
    CompletableFuture<Void> commit(MemberIdentity member, Map<PartitionId, Long> offsets, ProducerIdentity transaction);

    /** Aborts a transaction. If it were left open, it would block consumers until it times out. */
    CompletableFuture<Void> abort(ProducerIdentity transaction);

    /**
     * The committed offset of a partition.
     *
     * @param offset the offset of the next record to process; empty if none was committed
     * @param addedSince whether the partition was added after the group began to read its topic
     */
    record CommittedOffset(Optional<Long> offset, boolean addedSince) {}

    /**
     * The progress of a member's application.
     *
     * @param idle the time since the application last polled, committed, or finished a record
     */
    record Progress(Duration idle, List<InFlight> inFlight) {
        public Progress {
            inFlight = List.copyOf(inFlight);
        }
    }

    /** A record that is being processed, with its processing time so far. */
    record InFlight(PartitionId partition, long offset, long forMs) {}
}
