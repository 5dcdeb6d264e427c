package io.raftlog.client.internal;

import io.raftlog.client.error.RefusedException;
import io.raftlog.client.group.AssignmentChange;
import io.raftlog.client.group.GroupSession;
import io.raftlog.client.routing.CallFailedException;
import io.raftlog.client.routing.Failure;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings what a consumer reads in line with what its group assigned to it. Looking up start offsets, committing and
 * releasing happen in the background; partitions that are not affected are read meanwhile.
 *
 * <p>Confined to the consumer's thread, except for {@link #held}.
 */
final class AssignmentReconciler<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(AssignmentReconciler.class);
    private static final long BETWEEN_LOOK_UPS_NANOS = Duration.ofMillis(100).toNanos();

    private final GroupSession membership;
    private final PartitionReaders<K, V> reads;
    private final RecordProcessing<K, V> work;
    private final StartOffsets starts;
    private final OffsetCommits commits;
    private final GroupOptions options;
    private final ConcurrentMap<TopicPartition, OwnedPartition> held;

    private final List<LookUp> lookUps = new ArrayList<>();
    private final Map<OwnedPartition, Leaving> leaving = new HashMap<>();
    private @Nullable Failure refused;

    AssignmentReconciler(
            GroupSession membership,
            PartitionReaders<K, V> reads,
            RecordProcessing<K, V> work,
            StartOffsets starts,
            OffsetCommits commits,
            GroupOptions options,
            ConcurrentMap<TopicPartition, OwnedPartition> held) {
        this.membership = membership;
        this.reads = reads;
        this.work = work;
        this.starts = starts;
        this.commits = commits;
        this.options = options;
        this.held = held;
    }

    /** The start offsets of newly assigned partitions, being looked up. */
    private final class LookUp {
        final Set<PartitionId> partitions;
        CompletableFuture<List<StartOffsets.Start>> answer;
        long againAtNanos;

        LookUp(Set<PartitionId> partitions) {
            this.partitions = new HashSet<>(partitions);
            this.answer = ask();
        }

        CompletableFuture<List<StartOffsets.Start>> ask() {
            againAtNanos = System.nanoTime() + BETWEEN_LOOK_UPS_NANOS;
            CompletableFuture<List<StartOffsets.Start>> asked = starts.of(Set.copyOf(partitions));
            asked.whenComplete((found, thrown) -> reads.nudge());
            return asked;
        }
    }

    /** A revoked partition that is not released yet. */
    private static final class Leaving {
        boolean lost;

        @Nullable
        CompletableFuture<Void> committed;
    }

    /** Does what is possible without waiting. An exception of a listener is thrown at the end. */
    void turn() {
        Callbacks callbacks = new Callbacks();
        AssignmentChange change = membership.nextChange();
        while (change != null) {
            apply(change, callbacks);
            change = membership.nextChange();
        }
        takeStarts(callbacks);
        letGo(callbacks);
        callbacks.throwFirst();
        if (refused != null) {
            throw new RefusedException(refused.refusal());
        }
    }

    /** Whether something is in progress whose end does not wake the reader. */
    boolean isUnsettled() {
        return !lookUps.isEmpty() || !leaving.isEmpty();
    }

    private void apply(AssignmentChange change, Callbacks callbacks) {
        if (change instanceof AssignmentChange.Assigned assigned) {
            lookUps.add(new LookUp(assigned.partitions()));
        } else if (change instanceof AssignmentChange.Revoked revoked) {
            releaseUnread(revoked.partitions());
            heldOf(revoked.partitions()).forEach(partition -> {
                reads.withhold(partition.name());
                leaving.put(partition, new Leaving());
            });
        } else if (change instanceof AssignmentChange.Lost lost) {
            lost(lost, callbacks);
        } else if (change instanceof AssignmentChange.Refused all) {
            refused = all.why();
        } else {
            throw new AssertionError(change);
        }
    }

    /** Partitions without a known start offset were never read: there is nothing to commit. */
    private void releaseUnread(Set<PartitionId> partitions) {
        Set<PartitionId> unread = new HashSet<>();
        for (LookUp lookUp : lookUps) {
            partitions.stream().filter(lookUp.partitions::remove).forEach(unread::add);
        }
        lookUps.removeIf(lookUp -> lookUp.partitions.isEmpty());
        if (!unread.isEmpty()) {
            membership.released(unread);
        }
    }

    private List<OwnedPartition> heldOf(Set<PartitionId> ids) {
        return held.values().stream()
                .filter(partition -> ids.contains(partition.id()))
                .toList();
    }

    private void lost(AssignmentChange.Lost lost, Callbacks callbacks) {
        LOG.warn("lost {} partitions: {}", lost.partitions().size(), lost.why());
        releaseUnread(lost.partitions());
        Set<TopicPartition> names = new LinkedHashSet<>();
        for (OwnedPartition partition : heldOf(lost.partitions())) {
            reads.withhold(partition.name());
            // Nothing of it is committed after this.
            held.remove(partition.name());
            leaving.computeIfAbsent(partition, first -> new Leaving()).lost = true;
            names.add(partition.name());
        }
        callbacks.call(options.listener()::lost, names);
    }

    private void takeStarts(Callbacks callbacks) {
        for (LookUp lookUp : List.copyOf(lookUps)) {
            if (!lookUp.answer.isDone()) {
                continue;
            }
            if (lookUp.answer.isCompletedExceptionally()) {
                if (System.nanoTime() - lookUp.againAtNanos >= 0) {
                    LOG.info(
                            "looking up the start offsets of {} failed, will retry: {}",
                            lookUp.partitions,
                            failureOf(lookUp.answer));
                    lookUp.answer = lookUp.ask();
                }
                continue;
            }
            Set<TopicPartition> begun = new LinkedHashSet<>();
            Map<OwnedPartition, Long> found = new HashMap<>();
            for (StartOffsets.Start start : lookUp.answer.join()) {
                OwnedPartition partition = start.partition();
                boolean wanted = lookUp.partitions.contains(partition.id());
                // A topic that was deleted and created again has the same name; the old partitions must be released
                // first.
                if (wanted && !reads.partitions().contains(partition.name())) {
                    lookUp.partitions.remove(partition.id());
                    reads.begin(partition.name(), partition.topic(), start.offset());
                    held.put(partition.name(), partition);
                    begun.add(partition.name());
                    if (start.found()) {
                        found.put(partition, start.offset());
                    }
                }
            }
            if (lookUp.partitions.isEmpty()) {
                lookUps.remove(lookUp);
            }
            keepStarts(found);
            callbacks.call(options.listener()::assigned, begun);
        }
    }

    /** Commits the start offset that was looked up: the next owner must begin at the same one. */
    private void keepStarts(Map<OwnedPartition, Long> found) {
        if (!found.isEmpty()) {
            commits.commit(found, false).whenComplete((done, thrown) -> {
                if (thrown != null) {
                    LOG.warn("the start offsets of {} were not committed", found, thrown);
                }
            });
        }
    }

    private static String failureOf(CompletableFuture<?> failed) {
        return String.valueOf(failed.handle((value, thrown) -> thrown).join().getMessage());
    }

    private void letGo(Callbacks callbacks) {
        List<OwnedPartition> stopped = leaving.entrySet().stream()
                .filter(each -> each.getValue().committed == null || each.getValue().lost)
                .map(Map.Entry::getKey)
                .filter(partition -> work.letGo(partition.name()))
                .toList();
        commitLast(stopped.stream().filter(each -> !leavingOf(each).lost).toList(), callbacks);
        List<OwnedPartition> gone = leaving.entrySet().stream()
                .filter(each -> each.getValue().lost ? stopped.contains(each.getKey()) : isCommitted(each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        gone.forEach(this::end);
        if (!gone.isEmpty()) {
            Set<PartitionId> ids = new HashSet<>();
            gone.forEach(partition -> ids.add(partition.id()));
            membership.released(ids);
        }
    }

    private Leaving leavingOf(OwnedPartition partition) {
        Leaving found = leaving.get(partition);
        if (found == null) {
            throw new IllegalStateException(partition + " is not leaving");
        }
        return found;
    }

    private static boolean isCommitted(Leaving partition) {
        return partition.committed != null && partition.committed.isDone();
    }

    private void commitLast(List<OwnedPartition> partitions, Callbacks callbacks) {
        if (partitions.isEmpty()) {
            return;
        }
        Set<TopicPartition> names = new LinkedHashSet<>();
        partitions.forEach(partition -> names.add(partition.name()));
        callbacks.call(options.listener()::revoked, names);
        CompletableFuture<Void> committed =
                commits.commit(options.commitsByItself() ? committable(partitions) : Map.of(), false);
        committed.whenComplete((done, thrown) -> {
            if (thrown != null) {
                LOG.warn(
                        "the last commit before releasing {} failed, some records will be read again: {}",
                        names,
                        CallFailedException.failureOf(thrown));
            }
            reads.nudge();
        });
        partitions.forEach(partition -> leavingOf(partition).committed = committed);
    }

    /** Like {@link #committable}, without revoked partitions: after their last commit they belong to another member. */
    Map<OwnedPartition, Long> committableOfThoseThatStay() {
        return committable(held.values().stream()
                .filter(partition -> !leaving.containsKey(partition))
                .toList());
    }

    /**
     * What is processed of these partitions and not committed yet. Never below the last commit, never above what was
     * delivered.
     */
    Map<OwnedPartition, Long> committable(Iterable<OwnedPartition> partitions) {
        Map<OwnedPartition, Long> offsets = new HashMap<>();
        for (OwnedPartition partition : partitions) {
            long processed = work.processed(partition.name()).orElse(partition.committed());
            long next = reads.nextAfter(partition.name(), processed);
            if (next > partition.committed()) {
                offsets.put(partition, next);
            }
        }
        return offsets;
    }

    private void end(OwnedPartition partition) {
        leaving.remove(partition);
        reads.end(partition.name());
        work.ended(partition.name());
        held.remove(partition.name(), partition);
    }

    /** Runs all listener calls, even if one throws. */
    private static final class Callbacks {
        private @Nullable Throwable first;

        void call(Consumer<Set<TopicPartition>> listener, Set<TopicPartition> partitions) {
            if (partitions.isEmpty()) {
                return;
            }
            try {
                listener.accept(Set.copyOf(partitions));
            } catch (Throwable e) {
                if (first == null) {
                    first = e;
                } else {
                    first.addSuppressed(e);
                }
            }
        }

        void throwFirst() {
            if (first instanceof Error error) {
                throw error;
            }
            if (first instanceof RuntimeException exception) {
                throw exception;
            }
        }
    }
}
