package io.raftlog.broker.group;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.QueueHeartbeatRequest;
import io.raftlog.protocol.v1.QueueHeartbeatResponse;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.Rebalance;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The coordinator of consumer groups. Its state is replicated by the metadata group, and only the coordinator on that
 * group's leader serves requests; all others fail with {@code NOT_COORDINATOR}. A change is on disk on a majority when
 * its future completes. Futures fail with {@link RequestException}.
 *
 * <p>Thread-safe.
 */
public interface GroupCoordinator {
    /** The member epoch of a heartbeat that joins the group (KIP-848). */
    int JOIN_EPOCH = 0;

    /** The member epoch of a heartbeat that leaves the group. */
    int LEAVE_EPOCH = -1;

    /** The member epoch with which a static member leaves and keeps its partitions until its session expires. */
    int STATIC_LEAVE_EPOCH = -2;

    record GroupWithOffsets(GroupInfo group, GroupOffsets offsets) {}

    /**
     * Handles a heartbeat that has already been validated. The response has {@link #LEAVE_EPOCH} if the member has
     * left, or was removed for exceeding its progress timeout.
     */
    CompletableFuture<GroupHeartbeatResponse> heartbeat(GroupHeartbeatRequest request, Caller caller);

    /** Handles the validated heartbeat of a queue's worker. A join creates the queue in the partitions that lack it. */
    CompletableFuture<QueueHeartbeatResponse> heartbeat(QueueHeartbeatRequest request, Caller caller);

    /** Asks the leaders about a queue; empty if the group is none. A partition that fails has an error in its status. */
    CompletableFuture<Map<PartitionId, QueueStatus>> queue(String groupId);

    /**
     * Sets the start offsets of a queue without members for a mirror, and creates the queue if necessary.
     *
     * @return the partitions that have failed
     */
    CompletableFuture<Map<PartitionId, Refusal>> copyQueue(String groupId, List<Offset> offsets, String owner);

    /**
     * Waits for an assignment change. Completes with true as soon as the member's next heartbeat would return a new
     * assignment. Completes with false after the timeout, or when the same member starts another wait.
     */
    CompletableFuture<Boolean> awaitAssignmentChange(String groupId, UUID memberId, Duration timeout);

    /**
     * Commits offsets. An offset is refused if the member does not own its partition, or if it is lower than the
     * committed offset. Offsets are not checked against the end offsets. Validation and commit are atomic within a
     * group.
     *
     * @return the refused offsets; all others are committed
     */
    CompletableFuture<Map<PartitionId, Refusal>> commit(Commit commit);

    /** All committed offsets, or the start offsets of a queue. Fails if the given member is fenced. */
    CompletableFuture<GroupOffsets> offsets(String groupId, Optional<MemberEpoch> member);

    /**
     * Returns the committed offsets of the given partitions. Fails while an open transaction has a pending offset for
     * any of them (KIP-447). Otherwise the member could resume from the older offset, and reprocess records that the
     * transaction has already processed.
     */
    CompletableFuture<GroupOffsets> stableOffsets(
            String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions);

    /** The groups that have recently committed offsets in a transaction at this node. */
    Set<String> transactionalGroups();

    /** All groups, ordered by id. */
    CompletableFuture<List<ListedGroup>> list();

    /** Describes the group. The field {@code coordinator_id} is not set. */
    CompletableFuture<GroupInfo> describe(String groupId);

    /**
     * Returns a function that reads a group by its id, like {@link #describe} and {@link #offsets} together. All its reads
     * share one confirmation of leadership, which takes a round trip to a majority. So they may miss what another
     * coordinator commits after this call, and the function serves one request.
     */
    Function<String, CompletableFuture<GroupWithOffsets>> reader();

    /** The group's rebalances, newest first. */
    CompletableFuture<List<Rebalance>> history(String groupId);

    /**
     * Sets the offsets of a group without members, and stores the previous ones for an undo.
     *
     * @param offsets a negative offset deletes the committed one
     * @param expected the committed offsets that a plan assumes; may be empty. Unless they are the committed ones, and
     *     their topics exist, the reset is refused with {@code PLAN_OUTDATED}. Check and reset are atomic
     * @param caller becomes the owner of a group that has none, if shares apply to it
     * @return the refused offsets
     */
    CompletableFuture<Map<PartitionId, Refusal>> reset(
            String groupId, List<Offset> offsets, List<Offset> expected, Caller caller);

    /** Returns the group's most recent offset reset. Fails if there was none, or if it has been undone. */
    CompletableFuture<PastReset> lastReset(String groupId);

    /**
     * Undoes the given reset if it is still the most recent one. Returns the offsets that could not be restored.
     *
     * @param expected as for {@link #reset}
     */
    CompletableFuture<Map<PartitionId, Refusal>> undo(String groupId, PastReset reset, List<Offset> expected);

    CompletableFuture<Void> delete(String groupId);
}
