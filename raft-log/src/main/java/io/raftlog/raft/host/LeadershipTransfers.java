package io.raftlog.raft.host;

import io.raftlog.raft.transport.PeerIds;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of groups that this node leads (Raft dissertation §3.10).
 *
 * <p>Thread-safe.
 */
final class LeadershipTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfers.class);
    /** The transfer target that makes the leader step down, so that the other members elect a new leader. */
    private static final @Nullable RaftPeerId ANY_MEMBER = null;

    private static final List<String> STUCK_RESULTS = List.of(
            "NULL_FOLLOWER", "NULL_LOG_APPENDER", "LAST_ENTRY_CHANGED", "FAILED_TO_START", "COMPLETED_EXCEPTIONALLY");

    private final AdminRequests requests;

    LeadershipTransfers(AdminRequests requests) {
        this.requests = requests;
    }

    /** Transfers leadership to the given node. The future's value is whether the transfer succeeded. */
    CompletableFuture<Boolean> to(UUID groupId, int nodeId, Duration timeout) {
        return transfer(groupId, PeerIds.of(nodeId), timeout).thenApply(reply -> {
            if (reply.filter(LeadershipTransfers::isStuck).isPresent()) {
                LOG.warn(
                        "leadership of group {} was not transferred to node {}; this node steps down, since the group would"
                                + " otherwise reject all proposals: {}",
                        groupId,
                        nodeId,
                        reply.map(RaftClientReply::getException)
                                .map(Throwable::toString)
                                .orElse(""));
                stepDown(groupId, timeout);
            }
            return reply.filter(RaftClientReply::isSuccess).isPresent();
        });
    }

    /** Makes the leader on this node step down, so that the group elects a new leader. */
    CompletableFuture<Void> stepDown(UUID groupId, Duration timeout) {
        return transfer(groupId, ANY_MEMBER, timeout).thenApply(reply -> null);
    }

    /** Requests a leadership transfer. The result is empty if the request failed without a reply. */
    private CompletableFuture<Optional<RaftClientReply>> transfer(
            UUID groupId, @Nullable RaftPeerId successor, Duration timeout) {
        return requests.transferLeadership(groupId, successor, timeout)
                .handle((reply, failure) -> Optional.ofNullable(reply));
    }

    /**
     * Whether a transfer failed in a way that leaves Ratis 3.3.1 in an inconsistent state. Ratis then still regards the
     * transfer as pending, and rejects every proposal and every further transfer until the leader steps down.
     */
    private static boolean isStuck(RaftClientReply reply) {
        String reason = String.valueOf(reply.getException());
        return STUCK_RESULTS.stream().anyMatch(reason::contains);
    }
}
