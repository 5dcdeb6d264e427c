package io.raftlog.client.internal;

import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.group.AssignmentChange;
import io.raftlog.client.internal.group.GroupSession;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientClock;
import io.raftlog.client.internal.routing.Failure;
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
 * Applies the assignment changes of a consumer group to the consumer. Offset lookups, offset commits and the release of
 * revoked partitions run in the background, and unaffected partitions are read meanwhile.
 *
 * <p>Confined to the consumer's thread, except for {@link #held}.
 */
final class AssignmentReconciler<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(AssignmentReconciler.class);
    private static final long LOOKUP_BACKOFF_NANOS = Duration.ofMillis(100).toNanos();

    private final GroupSession membership;
    private final PartitionReaders<K, V> reads;
    private final RecordProcessing<K, V> work;
    private final StartOffsets starts;
    private final OffsetCommits commits;
    private final GroupOptions options;
    private final ClientClock clock;
    private final ConcurrentMap<TopicPartition, OwnedPartition> held;

    private final List<Lookup> lookups = new ArrayList<>();
    private final Map<OwnedPartition, Revocation> revocations = new HashMap<>();
    private @Nullable Failure refused;

    AssignmentReconciler(
            GroupSession membership,
            PartitionReaders<K, V> reads,
            RecordProcessing<K, V> work,
            StartOffsets starts,
            OffsetCommits commits,
            GroupOptions options,
            ConcurrentMap<TopicPartition, OwnedPartition> held,
            ClientClock clock) {
        this.membership = membership;
        this.reads = reads;
        this.work = work;
        this.starts = starts;
        this.commits = commits;
        this.options = options;
        this.held = held;
        this.clock = clock;
    }

    /** A pending lookup of the start offsets of newly assigned partitions. */
    private final class Lookup {
        final Set<PartitionId> partitions;
        CompletableFuture<List<StartOffsets.Start>> result;
        long retryAtNanos;

        Lookup(Set<PartitionId> partitions) {
            this.partitions = new HashSet<>(partitions);
            this.result = start();
        }

        CompletableFuture<List<StartOffsets.Start>> start() {
            retryAtNanos = clock.nanoTime() + LOOKUP_BACKOFF_NANOS;
            CompletableFuture<List<StartOffsets.Start>> future = starts.of(Set.copyOf(partitions));
            future.whenComplete((found, thrown) -> reads.wakeup());
            return future;
        }
    }

    /** A revoked partition that is not released yet. */
    private static final class Revocation {
        boolean lost;

        @Nullable
        CompletableFuture<Void> committed;
    }

    /**
     * Advances the reconciliation as far as possible without blocking. If a rebalance listener throws, the exception is
     * rethrown after all steps have run.
     */
    void reconcile() {
        Callbacks callbacks = new Callbacks();
        AssignmentChange change = membership.nextChange();
        while (change != null) {
            apply(change, callbacks);
            change = membership.nextChange();
        }
        completeLookups(callbacks);
        completeRevocations(callbacks);
        callbacks.throwFirst();
        if (refused != null) {
            throw new RefusedException(refused.refusal());
        }
    }

    /**
     * Returns whether a lookup or a revocation is in progress. The consumer then uses a shorter poll interval, because
     * some of their background steps finish without waking up the consumer.
     */
    boolean isRebalancing() {
        return !lookups.isEmpty() || !revocations.isEmpty();
    }

    private void apply(AssignmentChange change, Callbacks callbacks) {
        switch (change) {
            case AssignmentChange.Assigned assigned -> lookups.add(new Lookup(assigned.partitions()));
            case AssignmentChange.Revoked revoked -> {
                releaseUnread(revoked.partitions());
                heldOf(revoked.partitions()).forEach(partition -> {
                    reads.suspend(partition.name());
                    revocations.put(partition, new Revocation());
                });
            }
            case AssignmentChange.Lost lost -> lost(lost, callbacks);
            case AssignmentChange.Refused all -> refused = all.why();
        }
    }

    /**
     * Releases partitions whose start offset is still being looked up. They were never read, so there is nothing to
     * commit.
     */
    private void releaseUnread(Set<PartitionId> partitions) {
        Set<PartitionId> unread = new HashSet<>();
        for (Lookup lookup : lookups) {
            partitions.stream().filter(lookup.partitions::remove).forEach(unread::add);
        }
        lookups.removeIf(lookup -> lookup.partitions.isEmpty());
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
            reads.suspend(partition.name());
            // Forget the lost partition, so that none of its offsets can be committed.
            held.remove(partition.name());
            revocations.computeIfAbsent(partition, first -> new Revocation()).lost = true;
            names.add(partition.name());
        }
        callbacks.call(options.listener()::lost, names);
    }

    private void completeLookups(Callbacks callbacks) {
        for (Lookup lookup : List.copyOf(lookups)) {
            if (!lookup.result.isDone()) {
                continue;
            }
            if (lookup.result.isCompletedExceptionally()) {
                if (clock.nanoTime() - lookup.retryAtNanos >= 0) {
                    LOG.info(
                            "looking up the start offsets of {} failed, will retry: {}",
                            lookup.partitions,
                            failureOf(lookup.result));
                    lookup.result = lookup.start();
                }
                continue;
            }
            Set<TopicPartition> started = new LinkedHashSet<>();
            Map<OwnedPartition, Long> found = new HashMap<>();
            for (StartOffsets.Start start : lookup.result.join()) {
                OwnedPartition partition = start.partition();
                boolean wanted = lookup.partitions.contains(partition.id());
                // If a topic was deleted and recreated, an old partition with the same name may still be held. The new
                // partition starts only after the old one is released.
                if (wanted && !reads.partitions().contains(partition.name())) {
                    lookup.partitions.remove(partition.id());
                    reads.begin(partition.name(), partition.topic(), start.offset());
                    held.put(partition.name(), partition);
                    started.add(partition.name());
                    if (start.found()) {
                        found.put(partition, start.offset());
                    }
                }
            }
            if (lookup.partitions.isEmpty()) {
                lookups.remove(lookup);
            }
            commitStartOffsets(found);
            callbacks.call(options.listener()::assigned, started);
        }
    }

    /**
     * Commits the start offsets that were found by timestamp or at the end of the log. Otherwise the next owner of a
     * partition would repeat the lookup and could get a different offset.
     */
    private void commitStartOffsets(Map<OwnedPartition, Long> found) {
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

    private void completeRevocations(Callbacks callbacks) {
        List<OwnedPartition> stopped = revocations.entrySet().stream()
                .filter(each -> each.getValue().committed == null || each.getValue().lost)
                .map(Map.Entry::getKey)
                .filter(partition -> work.drain(partition.name()))
                .toList();
        commitLast(stopped.stream().filter(each -> !revocationOf(each).lost).toList(), callbacks);
        List<OwnedPartition> released = revocations.entrySet().stream()
                .filter(each -> each.getValue().lost ? stopped.contains(each.getKey()) : isCommitted(each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        released.forEach(this::end);
        if (!released.isEmpty()) {
            Set<PartitionId> ids = new HashSet<>();
            released.forEach(partition -> ids.add(partition.id()));
            membership.released(ids);
        }
    }

    private Revocation revocationOf(OwnedPartition partition) {
        Revocation found = revocations.get(partition);
        if (found == null) {
            throw new IllegalStateException(partition + " is not being revoked");
        }
        return found;
    }

    private static boolean isCommitted(Revocation partition) {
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
                commits.commit(options.autoCommit() ? committable(partitions) : Map.of(), false);
        committed.whenComplete((done, thrown) -> {
            if (thrown != null) {
                LOG.warn(
                        "the last commit before releasing {} failed, some records will be read again: {}",
                        names,
                        CallFailedException.failureOf(thrown));
            }
            reads.wakeup();
        });
        partitions.forEach(partition -> revocationOf(partition).committed = committed);
    }

    /**
     * Like {@link #committable}, but excludes partitions that are being revoked, which may already have a new owner.
     */
    Map<OwnedPartition, Long> committableUnlessRevoked() {
        return committable(held.values().stream()
                .filter(partition -> !revocations.containsKey(partition))
                .toList());
    }

    /**
     * Returns the offsets to commit for the partitions that have processed but uncommitted records. An offset is never
     * lower than the last committed one, and never skips an undelivered record.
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
        revocations.remove(partition);
        reads.end(partition.name());
        work.ended(partition.name());
        held.remove(partition.name(), partition);
    }

    /** Invokes rebalance listeners and defers their exceptions, so that one failure does not skip the other calls. */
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
