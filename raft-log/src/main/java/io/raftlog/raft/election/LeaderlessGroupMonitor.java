package io.raftlog.raft.election;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.GroupActivity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the groups that have no leader, and starts the elections that {@link LeaderlessElections} schedules. It finds
 * these groups through {@link GroupActivity}, and by reading the election timers that are due, which Ratis leaves to it.
 *
 * <p>Thread-safe.
 */
public final class LeaderlessGroupMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderlessGroupMonitor.class);
    private static final long MIN_POLL_INTERVAL_MS = 25;
    private static final long MAX_POLL_INTERVAL_MS = 250;

    /** The poll interval grows by 1 ms for this many groups, so that polling leaves the CPUs to the elections. */
    private static final int GROUPS_PER_MS = 10;

    private final ElectionTrigger elections;
    private final Duration timerInterval;
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-leaderless"));

    /** The groups whose leadership has changed since the last check. */
    private final Set<UUID> changed = ConcurrentHashMap.newKeySet();

    /** Whether a poll is scheduled. It is set until {@link #start}, so that no event schedules one earlier. */
    private final AtomicBoolean scheduled = new AtomicBoolean(true);

    /** Only the monitor's thread adds and removes groups, so a removal cannot undo the event of a step-down. */
    private final TimerQueue timers;

    private volatile boolean backlog;

    // These fields are used only by the monitor's thread.
    private final LeaderlessElections schedule;
    private final Set<UUID> leaderless = new HashSet<>();

    /**
     * @param electionTimeout the minimum election timeout
     * @param timerInterval how often the election timers that are due are read
     */
    public LeaderlessGroupMonitor(
            ElectionTrigger elections, GroupActivity activity, Duration electionTimeout, Duration timerInterval) {
        this.timers = new TimerQueue(electionTimeout, System::nanoTime);
        this.timerInterval = timerInterval;
        this.elections = elections;
        this.schedule =
                new LeaderlessElections(() -> ThreadLocalRandom.current().nextLong(), activity::isBusy);
        activity.onLeadershipChange(this::watch);
        activity.onHeartbeat(timers::reset);
    }

    /** Starts monitoring. Must be called after the existing groups are opened. */
    public void start() {
        elections.groups().forEach(this::watch);
        repeat(timerInterval, this::readTimers);
        repeat(GroupActivity.FULL_PASS_INTERVAL, this::findMissedTimers);
        runAfter(MIN_POLL_INTERVAL_MS, this::poll);
    }

    /** See {@link LeaderlessElections#leadFirst}. */
    public void leadFirst(UUID group, int members) {
        runAfter(0, () -> {
            schedule.leadFirst(group, members);
            watch(group);
        });
    }

    /**
     * Delays this node's first election in a new group that another node should lead; see
     * {@link LeaderlessElections#yieldFirst}.
     */
    public void yieldFirst(UUID group) {
        runAfter(0, () -> {
            schedule.yieldFirst(group);
            watch(group);
        });
    }

    /** Exempts the group's elections from the limit on concurrent elections; see {@link LeaderlessElections#prefer}. */
    public void prefer(UUID group) {
        runAfter(0, () -> schedule.prefer(group));
    }

    /**
     * Holds back a backlog of elections until {@link #release}. A node that is still starting should win none, because
     * the other nodes suspect it, and would replace its leaders.
     */
    public void hold() {
        runAfter(0, schedule::hold);
    }

    /** @param preferredHere the groups whose preferred leader is this node. Their elections come first */
    public void release(Set<UUID> preferredHere) {
        runAfter(0, () -> schedule.release(preferredHere));
    }

    /** See {@link LeaderlessElections#hasBacklog}. */
    public boolean hasBacklog() {
        return backlog;
    }

    private void watch(UUID group) {
        changed.add(group);
        schedulePoll(MIN_POLL_INTERVAL_MS);
    }

    private void schedulePoll(long delayMs) {
        if (scheduled.compareAndSet(false, true)) {
            runAfter(delayMs, this::poll);
        }
    }

    private void runAfter(long delayMs, Runnable task) {
        try {
            executor.schedule(task, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("the monitor is closed", e);
        }
    }

    private void poll() {
        check();
        scheduled.set(false);
        if (!leaderless.isEmpty() || !changed.isEmpty()) {
            schedulePoll(Math.min(MAX_POLL_INTERVAL_MS, MIN_POLL_INTERVAL_MS + leaderless.size() / GROUPS_PER_MS));
        }
    }

    private void check() {
        // Remove each group before its state is read, so that a later change is not lost.
        for (UUID group : List.copyOf(changed)) {
            changed.remove(group);
            leaderless.add(group);
            timers.add(group);
        }
        try {
            List<GroupLeadership> groups = new ArrayList<>();
            leaderless.forEach(group -> elections.leadership(group).ifPresent(groups::add));
            leaderless.clear();
            groups.stream().filter(group -> !group.isLed()).forEach(group -> leaderless.add(group.group()));

            schedule.decide(groups, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()))
                    .forEach(this::startElection);
            backlog = schedule.hasBacklog();
        } catch (RuntimeException | Error e) {
            // Do not rethrow, because no poll would follow, and so no election.
            LOG.warn("checking for groups without a leader failed; will retry", e);
        }
    }

    private void repeat(Duration interval, Runnable task) {
        runAfter(interval.toMillis(), () -> {
            repeat(interval, task);
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.warn("reading the election timers failed; will retry", e);
            }
        });
    }

    private void readTimers() {
        for (UUID group : timers.due()) {
            if (!elections.needsTimer(group)) {
                timers.remove(group);
            } else if (elections
                    .leadership(group)
                    .filter(state -> !state.isLed())
                    .isPresent()) {
                watch(group);
            }
        }
    }

    private void findMissedTimers() {
        for (UUID group : elections.groups()) {
            // The event of a group that has just been opened may still be to come.
            boolean settled = elections
                    .leadership(group)
                    .filter(state -> state.isLed() || state.inRoleMs() >= GroupActivity.FULL_PASS_INTERVAL.toMillis())
                    .isPresent();
            if (settled && elections.needsTimer(group) && !changed.contains(group) && timers.add(group)) {
                LOG.info("the periodic check has found that the election timer of group {} was not read", group);
                watch(group);
            }
        }
    }

    private void startElection(UUID group) {
        try {
            elections.startElectionIfLeaderless(group).whenComplete((started, failure) -> {
                if (failure != null) {
                    LOG.warn("starting an election in group {} failed; will retry", group, failure);
                } else if (started) {
                    LOG.info("starting an election in group {}, which has no leader", group);
                }
            });
        } catch (IOException | IllegalStateException notOpen) {
            LOG.debug("group {} has just been closed", group, notOpen);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
