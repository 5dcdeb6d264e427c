package io.raftlog.broker.group;

import io.raftlog.broker.group.ConsumerGroupInfo.Description;
import io.raftlog.broker.group.ConsumerGroupInfo.Listed;
import io.raftlog.broker.group.ConsumerGroupInfo.Rebalance;
import io.raftlog.broker.group.GroupHeartbeats.Heartbeat;
import io.raftlog.broker.group.GroupHeartbeats.HeartbeatReply;
import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.AllOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.GroupOffsets.Reset;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The coordinator of consumer groups. Its state is replicated by the metadata group, and only the one on that group's
 * leader answers; all others refuse with {@code NOT_COORDINATOR}. A change is on disk on a majority when it is
 * answered.
 *
 * <p>Thread-safe.
 */
public interface GroupCoordinator {
    CompletableFuture<Answer<HeartbeatReply>> heartbeat(Heartbeat heartbeat);

    /**
     * Completes with true as soon as the member's next heartbeat would change its assignment: the member should send
     * one at once. Completes with false after {@code longest}, or when the same member calls this again.
     */
    CompletableFuture<Answer<Boolean>> news(String groupId, UUID memberId, Duration longest);

    /**
     * Commits the offsets of partitions that the member owns, unless they go back. Does not check them against the end
     * offsets. Check and commit are atomic within a group.
     */
    CompletableFuture<Answer<Committed>> commit(Commit commit);

    /** @param member refused if it is fenced; empty: no check */
    CompletableFuture<Answer<AllOffsets>> offsets(String groupId, Optional<MemberEpoch> member);

    /**
     * As {@link #offsets}, of these partitions. Refused while a transaction with an offset of one of them is not decided:
     * a member that began at the present offset could process records again whose output becomes visible.
     */
    CompletableFuture<Answer<AllOffsets>> stableOffsets(
            String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions);

    CompletableFuture<Answer<List<Listed>>> list();

    CompletableFuture<Answer<Description>> describe(String groupId);

    /** The newest first. */
    CompletableFuture<Answer<List<Rebalance>>> history(String groupId);

    /** Changes the offsets of a group without members, and keeps the former ones for an undo. */
    CompletableFuture<Answer<Committed>> reset(Reset reset);

    /** The last reset, unless it was undone. */
    CompletableFuture<Answer<PastReset>> lastReset(String groupId);

    /** Undoes the last reset, if it is this one. */
    CompletableFuture<Answer<Committed>> undo(String groupId, PastReset reset);

    CompletableFuture<Answer<String>> delete(String groupId);
}
