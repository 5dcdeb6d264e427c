package io.raftlog.raft.transport;

import io.raftlog.raft.workaround.Quorum;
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
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * The extra heartbeats of one group's leader, which confirm its leadership and announce commits.
 *
 * <p>To confirm that it still leads (ReadIndex, Raft dissertation §6.4), a majority must accept a message that was sent
 * after the round began.
 *
 * <p>Ratis confirms leadership only once for each commit index. A deposed leader that has not noticed yet commits
 * nothing more, so Ratis would keep relying on its last confirmation.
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
        /** For each sender, the first call that counts for the round; all later ones count too. */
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
     * Starts a round; completes once a majority has confirmed it. Fails if leadership ends before, or after a timeout.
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

    /** The last index that followers must know to be committed. */
    long announced() {
        return announced;
    }

    private synchronized void forget(Round round) {
        open.remove(round);
    }

    /** The leader starts to send to a follower. */
    synchronized void began(LogAppender sender) {
        senders.add(sender);
    }

    /** The leader stops sending to a follower: it has stepped down, or the members have changed. */
    void ended(LogAppender sender) {
        List<Round> aborted;
        synchronized (this) {
            if (!senders.remove(sender)) {
                return;
            }
            aborted = List.copyOf(open);
            open.clear();
        }
        aborted.forEach(round -> round.done.completeExceptionally(new IOException(
                "group " + sender.getServer().getMemberId().getGroupId() + " has another leader, or other members")));
    }

    /** Records that a follower has accepted a call. Triggers a heartbeat if a round needs a more recent call. */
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
