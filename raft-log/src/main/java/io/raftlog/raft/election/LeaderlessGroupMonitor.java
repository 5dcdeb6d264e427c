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
 * Starts elections in groups without a leader, when {@link LeaderlessElections} says so.
 *
 * <p>Thread-safe.
 */
public final class LeaderlessGroupMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderlessGroupMonitor.class);
    private static final Duration PAUSE = Duration.ofMillis(25);
    /**
     * Time between checks while all groups have a leader. Shorter than the first pause of {@link LeaderlessElections},
     * so none is missed.
     */
    private static final Duration PAUSE_WHILE_LED = Duration.ofMillis(100);

    private final ElectionTrigger elections;
    private final ScheduledExecutorService looking =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-leaderless"));
    /** Used by the monitor's thread only. */
    private final LeaderlessElections schedule =
            new LeaderlessElections(() -> ThreadLocalRandom.current().nextLong());

    public LeaderlessGroupMonitor(ElectionTrigger elections) {
        this.elections = elections;
    }

    /** Call this once the existing groups are open. */
    public void start() {
        lookAfter(PAUSE);
    }

    /** See {@link LeaderlessElections#leadFirst}. */
    public void leadFirst(UUID group) {
        try {
            looking.execute(() -> schedule.leadFirst(group));
            looking.schedule(this::look, LeaderlessElections.AFTER_MAKING_MS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("closed meanwhile", e);
        }
    }

    /** See {@link LeaderlessElections#yieldFirst}. */
    public void yieldFirst(UUID group) {
        try {
            looking.execute(() -> schedule.yieldFirst(group));
        } catch (RejectedExecutionException e) {
            LOG.trace("closed meanwhile", e);
        }
    }

    /** See {@link LeaderlessElections#prefer}. */
    public void prefer(UUID group) {
        try {
            looking.execute(() -> schedule.prefer(group));
        } catch (RejectedExecutionException e) {
            LOG.trace("closed meanwhile", e);
        }
    }

    private void lookAfter(Duration pause) {
        try {
            looking.schedule(() -> lookAfter(look()), pause.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("closed meanwhile", e);
        }
    }

    /** Returns the time until the next check. */
    private Duration look() {
        try {
            List<GroupLeadership> now = elections.leadership();
            LeaderlessElections.Decision decision = schedule.decide(now);
            decision.start().forEach(this::startElection);
            decision.postpone().forEach(elections::postponeElection);
            return now.stream().allMatch(group -> group.state() == GroupLeadership.State.LED) ? PAUSE_WHILE_LED : PAUSE;
        } catch (RuntimeException e) {
            LOG.warn("checking for groups without a leader failed; will retry", e);
            return PAUSE;
        }
    }

    private void startElection(UUID group) {
        try {
            if (elections.startElectionIfLeaderless(group)) {
                LOG.info("starts an election in group {}, which has no leader", group);
            }
        } catch (IOException | IllegalStateException notOpen) {
            LOG.debug("group {} has just been closed", group, notOpen);
        }
    }

    @Override
    public void close() {
        looking.shutdownNow();
    }
}
