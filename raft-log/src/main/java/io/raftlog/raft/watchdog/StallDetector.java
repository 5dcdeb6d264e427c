package io.raftlog.raft.watchdog;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects stalled Raft groups by comparing their progress between periodic checks. It counts checks rather than elapsed
 * time, so a suspended process causes no false alarm.
 *
 * <p>Confined to one thread.
 */
final class StallDetector {
    /** The kinds of pending work that can stall. */
    private enum Work {
        STEP("the replica has steps to run, and none ends"),
        WRITE("entries are in the Raft log's queue, and none reaches the disk"),
        APPLY("entries are committed, and none is applied");

        private final String stalled;

        Work(String stalled) {
            this.stalled = stalled;
        }
    }

    private record Task(UUID group, Work work) {}

    /**
     * @param checks the number of consecutive checks that found the task at this index
     * @param allowed the number of checks after which the task counts as stalled. It is the highest threshold seen
     *     during these checks. The current threshold falls as the backlog drains, so it could falsely report the group
     *     that is served last
     */
    private record LastSeen(long index, int checks, int allowed) {}

    /**
     * A detected stall, which halts the process unless the cause is CPU starvation.
     *
     * @param persists tests whether a later sample of the group's progress still shows the stall; null if the group is
     *     closed, because a closed group never recovers
     */
    record Stall(UUID group, String reason, @Nullable Predicate<GroupProgress> persists) {}

    /**
     * A busy machine is assumed to serve at least this many groups between two checks. So the stall threshold is raised
     * by the number of groups with pending work, divided by this value.
     */
    private static final int GROUPS_SERVED_PER_CHECK = 10;

    private final int maxStalledChecks;
    private final Map<Task, LastSeen> lastSeen = new HashMap<>();
    private final Set<UUID> closedBefore = new HashSet<>();
    /** The number of consecutive checks in which no group made progress. */
    private int checksWithoutProgress;

    /**
     * @param maxStalledChecks the number of checks without progress that counts as a stall; the threshold is higher
     *     while other groups make progress
     */
    StallDetector(int maxStalledChecks) {
        this.maxStalledChecks = maxStalledChecks;
    }

    /** @param groups the progress of the groups, including each one that was closed or had work at the last check */
    Optional<Stall> check(List<GroupProgress> groups) {
        Set<Task> seen = new HashSet<>();
        Set<UUID> closed = new HashSet<>();
        Optional<Stall> stall = Optional.empty();
        int allowed = allowed(groups);
        for (GroupProgress progress : groups) {
            if (progress.closed()) {
                closed.add(progress.group());
                // Report a group only if two consecutive checks find it closed. A group that is merely being removed is
                // gone by the second check.
                if (closedBefore.contains(progress.group())) {
                    stall = Optional.of(new Stall(progress.group(), "a group was closed unexpectedly", null));
                }
                continue;
            }
            int stuck = progress.step() >= 0 && !progress.paused()
                    ? stalledFor(new Task(progress.group(), Work.STEP), progress.step(), allowed, seen)
                    : 0;
            if (stuck > 0) {
                stall = Optional.of(new Stall(
                        progress.group(),
                        Work.STEP.stalled + " for " + stuck + " s",
                        later -> later.step() == progress.step()));
            }
            Task write = new Task(progress.group(), Work.WRITE);
            Task apply = new Task(progress.group(), Work.APPLY);
            int unwritten = mustWrite(progress) ? stalledFor(write, progress.flushedIndex(), allowed, seen) : 0;
            if (unwritten > 0) {
                stall = Optional.of(stall(write, progress.flushedIndex(), progress.lastIndex(), unwritten));
            }
            int unapplied = mustApply(progress) ? stalledFor(apply, progress.appliedIndex(), allowed, seen) : 0;
            if (unapplied > 0) {
                stall = Optional.of(stall(apply, progress.appliedIndex(), progress.commitIndex(), unapplied));
            }
        }
        lastSeen.keySet().retainAll(seen);
        closedBefore.clear();
        closedBefore.addAll(closed);
        return stall;
    }

    /**
     * The number of checks that a group may go without progress while other groups make progress. The number grows with
     * the number of groups that have pending work, because they take turns.
     */
    private int allowed(List<GroupProgress> groups) {
        checksWithoutProgress = groups.stream().anyMatch(this::hasProgressed) ? 0 : checksWithoutProgress + 1;
        long waiting = groups.stream()
                .filter(group -> mustWrite(group) || mustApply(group))
                .count();
        return maxStalledChecks + (int) (waiting / GROUPS_SERVED_PER_CHECK);
    }

    private boolean hasProgressed(GroupProgress group) {
        LastSeen written = lastSeen.get(new Task(group.group(), Work.WRITE));
        LastSeen applied = lastSeen.get(new Task(group.group(), Work.APPLY));
        return (written != null && written.index() != group.flushedIndex())
                || (applied != null && applied.index() != group.appliedIndex());
    }

    private static boolean mustWrite(GroupProgress group) {
        return group.flushedIndex() < group.lastIndex();
    }

    private static boolean mustApply(GroupProgress group) {
        return !group.paused() && group.appliedIndex() < group.commitIndex();
    }

    /**
     * Records the log index that the task has reached, and counts the consecutive checks that saw this same index.
     * Returns that count if it exceeds the stall threshold, otherwise 0.
     */
    private int stalledFor(Task task, long index, int allowed, Set<Task> seen) {
        seen.add(task);
        LastSeen before = lastSeen.get(task);
        LastSeen now = before != null && before.index() == index
                ? new LastSeen(index, before.checks() + 1, Math.max(before.allowed(), allowed))
                : new LastSeen(index, 1, allowed);
        lastSeen.put(task, now);
        return now.checks() > (checksWithoutProgress > maxStalledChecks ? maxStalledChecks : now.allowed())
                ? now.checks()
                : 0;
    }

    private static Stall stall(Task task, long at, long target, int checks) {
        return new Stall(
                task.group(),
                task.work().stalled + ": stalled at entry " + at + " of " + target + " for " + checks + " s",
                later -> task.work() == Work.WRITE
                        ? mustWrite(later) && later.flushedIndex() == at
                        : mustApply(later) && later.appliedIndex() == at);
    }
}
