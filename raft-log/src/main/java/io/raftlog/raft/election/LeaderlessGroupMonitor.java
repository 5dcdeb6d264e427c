package io.raftlog.raft.election;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls for leaderless groups, and starts the elections that {@link LeaderlessElections} schedules.
 *
 * <p>Thread-safe.
 */
public final class LeaderlessGroupMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderlessGroupMonitor.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(25);
    /**
     * The poll interval while all groups have a leader. It is shorter than the first backoff of
     * {@link LeaderlessElections}.
     */
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofMillis(100);

    private final ElectionTrigger elections;
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-leaderless"));
    /** Used by the monitor's thread only. */
    private final LeaderlessElections schedule =
            new LeaderlessElections(() -> ThreadLocalRandom.current().nextLong());

    public LeaderlessGroupMonitor(ElectionTrigger elections) {
        this.elections = elections;
    }

    /** Starts polling. Must be called after the existing groups are opened. */
    public void start() {
        scheduleCheck(POLL_INTERVAL);
    }

    /** See {@link LeaderlessElections#leadFirst}. */
    public void leadFirst(UUID group, int members) {
        try {
            executor.execute(() -> schedule.leadFirst(group, members));
            executor.schedule(this::check, LeaderlessElections.creationDelayMs(members), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("the monitor is closed", e);
        }
    }

    /**
     * Delays this node's first election in a new group that another node should lead; see
     * {@link LeaderlessElections#yieldFirst}.
     */
    public void yieldFirst(UUID group) {
        try {
            executor.execute(() -> schedule.yieldFirst(group));
        } catch (RejectedExecutionException e) {
            LOG.trace("the monitor is closed", e);
        }
    }

    /** Exempts the group's elections from the limit on concurrent elections; see {@link LeaderlessElections#prefer}. */
    public void prefer(UUID group) {
        try {
            executor.execute(() -> schedule.prefer(group));
        } catch (RejectedExecutionException e) {
            LOG.trace("the monitor is closed", e);
        }
    }

    private void scheduleCheck(Duration delay) {
        try {
            executor.schedule(() -> scheduleCheck(check()), delay.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("the monitor is closed", e);
        }
    }

    /** Starts or postpones elections as needed, and returns the delay until the next check. */
    private Duration check() {
        try {
            List<GroupLeadership> groups = elections.leadership();
            LeaderlessElections.Decision decision = schedule.decide(groups);
            decision.start().forEach(this::startElection);
            decision.postpone().forEach(elections::postponeElection);
            return groups.stream().allMatch(group -> group.state() == GroupLeadership.State.LED)
                    ? IDLE_POLL_INTERVAL
                    : POLL_INTERVAL;
        } catch (RuntimeException e) {
            LOG.warn("checking for groups without a leader failed; will retry", e);
            return POLL_INTERVAL;
        }
    }

    private void startElection(UUID group) {
        try {
            if (elections.startElectionIfLeaderless(group)) {
                LOG.info("starting an election in group {}, which has no leader", group);
            }
        } catch (IOException | IllegalStateException notOpen) {
            LOG.debug("group {} has just been closed", group, notOpen);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
