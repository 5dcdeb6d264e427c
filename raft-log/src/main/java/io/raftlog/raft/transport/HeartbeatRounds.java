package io.raftlog.raft.transport;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Triggers additional heartbeats from a group's leader to confirm its leadership and to propagate its commit index.
 *
 * <p>Leadership is confirmed when a majority has accepted a message that was sent after the round began (ReadIndex,
 * Raft dissertation §6.4).
 *
 * <p>Ratis confirms leadership only once for each commit index. The commit index of a deposed leader no longer
 * advances, so Ratis would keep relying on its last confirmation.
 *
 * <p>Thread-safe.
 */
final class HeartbeatRounds {
    private static final Duration ROUND_TIMEOUT = Duration.ofSeconds(10);

    private final Set<LogAppender> senders = new HashSet<>();
    private final List<Round> open = new ArrayList<>();
    private volatile long announced = RaftLog.INVALID_LOG_INDEX;

    private static final class Round {
        final RaftServer.Division division;
        /** For each appender, the lowest call id whose reply counts towards this round. */
        final Map<LogAppender, Long> since = new HashMap<>();

        final Set<RaftPeerId> confirmed = new HashSet<>();
        final CompletableFuture<Void> done = new CompletableFuture<>();

        Round(RaftServer.Division division) {
            this.division = division;
        }

        boolean hasMajority() {
            return Quorum.isReached(division, confirmed);
        }
    }

    /**
     * Starts a confirmation round. The future completes when a majority has replied, and fails if leadership is lost or
     * the round times out.
     */
    CompletableFuture<Void> begin(RaftServer.Division division) {
        Round round = new Round(division);
        List<LogAppender> current;
        synchronized (this) {
            if (round.hasMajority()) {
                return CompletableFuture.completedFuture(null);
            }
            current = List.copyOf(senders);
            current.forEach(sender -> round.since.put(sender, sender.getCallId()));
            open.add(round);
        }
        current.forEach(LogAppender::triggerHeartbeat);
        return round.done
                .orTimeout(ROUND_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((confirmed, failure) -> forget(round));
    }

    /** Makes each appender notify its follower at once that entries up to this index, inclusive, are committed. */
    void announceCommit(long index) {
        List<LogAppender> all;
        synchronized (this) {
            announced = index;
            all = List.copyOf(senders);
        }
        all.forEach(LogAppender::notifyLogAppender);
    }

    /** Returns the index most recently passed to {@link #announceCommit}. */
    long announced() {
        return announced;
    }

    /** The node ids of the followers that are in sync; empty unless this node leads. */
    synchronized Set<Integer> inSync() {
        return senders.stream()
                .filter(sender -> sender instanceof PipelinedLogAppender appender && appender.isInSync())
                .map(sender -> PeerIds.nodeId(sender.getFollowerId()))
                .collect(Collectors.toUnmodifiableSet());
    }

    private synchronized void forget(Round round) {
        open.remove(round);
    }

    /** Registers an appender that has started replicating to a follower. */
    synchronized void register(LogAppender sender) {
        senders.add(sender);
    }

    /**
     * Unregisters an appender that has stopped. Fails all open rounds, because the stop means that the leader has
     * stepped down or the membership has changed.
     */
    void unregister(LogAppender sender) {
        List<Round> aborted;
        synchronized (this) {
            if (!senders.remove(sender)) {
                return;
            }
            aborted = List.copyOf(open);
            open.clear();
        }
        aborted.forEach(
                round -> round.done.completeExceptionally(new IOException("the leader or the membership of group "
                        + sender.getServer().getMemberId().getGroupId() + " has changed")));
    }

    /**
     * Records that a follower has accepted a call. The call confirms only the rounds that began before it was sent. If
     * a later round is waiting, sends that follower another heartbeat.
     */
    void accepted(LogAppender sender, long callId) {
        List<Round> confirmed = new ArrayList<>();
        boolean waiting = false;
        synchronized (this) {
            if (open.isEmpty() || !senders.contains(sender)) {
                return;
            }
            for (Round round : open) {
                if (callId < round.since.getOrDefault(sender, 0L)) {
                    waiting = true;
                } else if (round.confirmed.add(sender.getFollowerId()) && round.hasMajority()) {
                    confirmed.add(round);
                }
            }
            open.removeAll(confirmed);
        }
        if (waiting) {
            sender.triggerHeartbeat();
        }
        confirmed.forEach(round -> round.done.complete(null));
    }
}
