package io.raftlog.partition;

import com.google.common.collect.Lists;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.raftlog.budget.UserShare;
import io.raftlog.partition.PartitionLogCommand.ChangeQueues;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.partition.queue.Acquisition;
import io.raftlog.partition.queue.Demand;
import io.raftlog.partition.queue.LedQueue;
import io.raftlog.partition.queue.PartitionQueues;
import io.raftlog.partition.queue.QueueCopy;
import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.partition.queue.QueueRefusedException;
import io.raftlog.partition.queue.Worker;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.QueueChanges;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.ListDeadRecordsResponse;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.RetryDeadRecordsResponse;
import io.raftlog.raft.RaftGroupHandle;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves the queues of a partition on its leader, during one term. Like {@link PartitionLeader} it decides on a speculative
 * state, has one entry in flight, and proposes what arrives meanwhile as the next entry. Each future completes when all changes
 * so far are committed, so nobody learns of a decision that a failover can undo.
 *
 * <p>After a failed proposal it refuses requests until an empty entry is applied, and then continues from the applied state.
 *
 * <p>Thread-safe. Methods may wait for a read from disk, except {@link #end}. They throw {@link QueueRefusedException}, and their
 * futures fail with it. Times are in milliseconds since 1970.
 */
public final class QueueLeader {
    public static final int MAX_QUEUES = 100;

    /** With the longest name, a change of this many ranges still fits into a command. */
    private static final int MAX_CHANGE_RANGES = 1_000;

    /** The cluster level from which queues keep all dead records; see {@link StoredQueues#getLevel}. */
    public static final int PACKED_LEVEL = 2;

    private static final long BARRIER_RETRY_MS = 50;

    /**
     * The result of {@link #acquire}.
     *
     * @param batches whole batches with the acquired records, and possibly with others
     * @param committed must complete before the worker gets the records
     * @param changes each supplies a future for an event after which another acquisition may find records; cancel it to stop
     *     waiting
     */
    public record Acquired(
            Acquisition acquisition,
            ByteBuffer batches,
            CompletableFuture<Void> committed,
            List<Supplier<CompletableFuture<Void>>> changes) {}

    private record Pending(QueueChange.Builder change, CompletableFuture<Void> committed) {}

    private final long term;
    private final PartitionStateMachine machine;
    private final ProducerThrottle heap;
    private final Executor executor;

    /** Counts the events that make records available, apart from appends and the passing of time. */
    private final HighWatermark revision;

    private volatile boolean ended;

    @GuardedBy("this")
    private final Map<String, LedQueue> led = new HashMap<>();

    @GuardedBy("this")
    private final Deque<Pending> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    @GuardedBy("this")
    private boolean inFlight;

    @GuardedBy("this")
    private boolean recovering;

    /** Null until a request needs it, because most partitions have no queue. */
    @GuardedBy("this")
    private @Nullable PartitionQueues speculative;

    /** Call it once every entry of earlier terms is applied. */
    QueueLeader(long term, PartitionStateMachine machine, ProducerThrottle heap, Executor executor) {
        this.term = term;
        this.machine = machine;
        this.heap = heap;
        this.executor = executor;
        this.revision = new HighWatermark(executor, 0);
    }

    private synchronized PartitionQueues queues() {
        if (ended || recovering) {
            throw notLeader();
        }
        if (speculative == null) {
            speculative = machine.applied().queues();
        }
        long logStart = machine.logStartOffset();
        speculative.lowerLogStart(logStart);
        speculative.advanceLogStart(logStart);
        if (speculative.isLevel1() && machine.group().clusterLevel() >= PACKED_LEVEL) {
            QueueChange.Builder raise = QueueChange.newBuilder().setLevel(PACKED_LEVEL);
            speculative.evolve(raise.build());
            enqueue(raise);
        }
        return speculative;
    }

    private QueueRefusedException notLeader() {
        return new QueueRefusedException(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended", "");
    }

    private synchronized LedQueue queue(String name, QueuePolicy policy, long nowMs) {
        PartitionQueues queues = queues();
        if (!queues.contains(name)) {
            throw new QueueRefusedException(
                    ErrorCode.UNKNOWN_GROUP,
                    "the partition has no queue \"" + Names.printable(name) + "\"",
                    "join the queue first; see the queues: raftlog group list");
        }
        LedQueue queue = led.computeIfAbsent(
                name, first -> new LedQueue(queues, name, range -> enqueue(name, range), policy, nowMs));
        queue.advance(policy, nowMs);
        return queue;
    }

    /**
     * Runs an action under the lock, and then proposes its changes. Error Prone cannot see that the action holds the
     * lock, so the methods that actions call are {@code synchronized} too.
     */
    private <T> CompletableFuture<T> commit(Supplier<T> action) {
        try {
            synchronized (this) {
                T result = action.get();
                return latest.thenApply(committed -> result);
            }
        } finally {
            flush();
        }
    }

    /** Acquires records for a worker. */
    public Acquired acquire(
            String name,
            Demand demand,
            QueuePolicy policy,
            Isolation isolation,
            QueueBatches.Response response,
            long nowMs) {
        HighWatermark readable =
                isolation == Isolation.READ_COMMITTED ? machine.lastStableOffset() : machine.highWatermark();
        var batches = new QueueBatches(machine.tieredLog(), isolation, readable.offset(), response);
        Acquisition acquisition;
        CompletableFuture<Void> committed;
        long seen;
        try {
            synchronized (this) {
                LedQueue queue = queue(name, policy, nowMs);
                acquisition = queue.acquire(demand, batches, isHeapShort(queue));
                committed = latest.copy();
                seen = revision.offset();
            }
        } finally {
            flush();
        }
        List<Supplier<CompletableFuture<Void>>> changes = new ArrayList<>(batches.downloads());
        changes.add(() -> readable.above(batches.endOffset()));
        changes.add(() -> revision.above(seen));
        return new Acquired(acquisition, batches.bytes(), committed, changes);
    }

    private boolean isHeapShort(LedQueue queue) {
        return heap.tryAcquire(queue.owner(), /* isNew= */ false).isPresent();
    }

    /**
     * See {@link LedQueue#acknowledge}. The caller must call {@link #flush}, so that its other requests can share the entry.
     */
    public synchronized CompletableFuture<Void> acknowledge(
            String name, Worker worker, List<Acknowledgement> all, QueuePolicy policy, long nowMs) {
        wakeIf(queue(name, policy, nowMs).acknowledge(worker, all));
        return latest.copy();
    }

    /** See {@link LedQueue#isHeldBy}. It waits for an acquisition in progress. */
    public synchronized boolean isHeldBy(String name, Predicate<String> workers, long nowMs) {
        return led.containsKey(name) && led.get(name).isHeldBy(workers, nowMs);
    }

    /** See {@link LedQueue#hasSessionBoundLocks}; for any queue. */
    public synchronized boolean hasSessionBoundLocks(long nowMs) {
        return led.values().stream().anyMatch(queue -> queue.hasSessionBoundLocks(nowMs));
    }

    /** See {@link LedQueue#release}. */
    public CompletableFuture<?> release(String name, Worker worker, QueuePolicy policy, long nowMs) {
        return commit(() -> wakeIf(queue(name, policy, nowMs).release(worker)));
    }

    /** See {@link LedQueue#retryDead}. */
    public CompletableFuture<RetryDeadRecordsResponse> retryDead(
            String name, long first, long end, QueuePolicy policy, long nowMs) {
        return read(name, policy, nowMs, queue -> {
            RetryDeadRecordsResponse retried = queue.retryDead(first, end);
            wakeIf(retried.getRecords() > 0);
            return retried;
        });
    }

    /** See {@link LedQueue#dead}. */
    public CompletableFuture<ListDeadRecordsResponse> dead(String name, long first, QueuePolicy policy, long nowMs) {
        return read(name, policy, nowMs, queue -> queue.dead(first));
    }

    /** See {@link LedQueue#status}. */
    public CompletableFuture<QueueStatus> status(String name, QueuePolicy policy, long dueOffset, long nowMs) {
        return read(
                name,
                policy,
                nowMs,
                queue -> queue.status(dueOffset, machine.lastStableOffset().offset(), isHeapShort(queue)));
    }

    /** See {@link QueueCopy#encode}. */
    public CompletableFuture<ByteString> export(String name, QueuePolicy policy, long nowMs) {
        return read(name, policy, nowMs, queue -> QueueCopy.encode(queues(), name));
    }

    /**
     * Begins to give a queue the state that it has on another cluster, from the offset {@code first} on. Does nothing unless the queue
     * {@linkplain PartitionQueues#isCopied is a copy}. Needs cluster level 2.
     *
     * @return the offset at which a further call must continue; empty if none is needed
     */
    public CompletableFuture<OptionalLong> copy(String name, QueueCopy source, long first) {
        return commit(() -> {
            if (!queues().isCopied(name)) {
                return OptionalLong.empty();
            }
            requireHeap(queues().owner(name));
            source.rewind(queues(), name).ifPresent(this::applyCopied);
            long end = Math.min(source.next(), machine.highWatermark().offset());
            QueueCopy.Step step = source.stepFrom(queues(), name, first, end);
            for (List<QueueRange> ranges : Lists.partition(step.changes(), MAX_CHANGE_RANGES)) {
                applyCopied(QueueChange.newBuilder()
                        .setQueue(name)
                        .addAllRanges(ranges)
                        .setCopied(true)
                        .build());
            }
            return step.endOffset() < end ? OptionalLong.of(step.endOffset()) : OptionalLong.empty();
        });
    }

    private synchronized void applyCopied(QueueChange change) {
        queues().evolve(change);
        led.remove(change.getQueue());
        enqueue(change.toBuilder());
        wakeIf(true);
    }

    /** A linearizable read. */
    private <T> CompletableFuture<T> read(String name, QueuePolicy policy, long nowMs, Function<LedQueue, T> query) {
        return confirmLeadership().thenCompose(confirmed -> commit(() -> query.apply(queue(name, policy, nowMs))));
    }

    private CompletableFuture<Void> confirmLeadership() {
        return machine.group()
                .readBarrier()
                .handleAsync(
                        (confirmed, failure) -> {
                            if (failure != null) {
                                throw notLeader();
                            }
                            return null;
                        },
                        executor);
    }

    /**
     * Creates a queue unless it exists.
     *
     * @param fences whether older calls must be ignored from now on, even if the queue exists
     */
    public CompletableFuture<?> create(String name, long version, QueueChange.Reset start, boolean fences) {
        return confirmLeadership()
                .thenCompose(confirmed -> commit(() -> queues().contains(name)
                        ? fences && change(name, version, QueueChange.newBuilder())
                        : replace(name, version, start)));
    }

    /** Creates a queue or replaces it, and drops its locks. A call that is repeated has no further effect. */
    public CompletableFuture<?> reset(String name, long version, QueueChange.Reset start) {
        return commit(() -> replace(name, version, start));
    }

    /** Deletes a queue if it exists. */
    public CompletableFuture<?> delete(String name, long version) {
        return commit(() -> (queues().contains(name) || queues().version(name) < version)
                && change(name, version, QueueChange.newBuilder().setDelete(true)));
    }

    private boolean replace(String name, long version, QueueChange.Reset start) {
        if (!queues().contains(name)) {
            requireRoom(BatchMeta.ownerName(start.getOwner()));
            requireHeap(start.getOwner());
        }
        long offset = Math.min(start.getOffset(), machine.highWatermark().offset());
        return change(
                name,
                version,
                QueueChange.newBuilder()
                        .setReset(start.toBuilder().setOffset(offset).setOwner(BatchMeta.ownerName(start.getOwner()))));
    }

    private void requireRoom(String owner) {
        int all = queues().size();
        long held = queues().countOf(owner);
        boolean hasShare = !owner.equals(UserShare.NO_OWNER);
        if (all >= MAX_QUEUES || (hasShare && UserShare.room(MAX_QUEUES, all, held) == 0)) {
            throw new QueueRefusedException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a partition has at most " + MAX_QUEUES + " queues"
                            + (hasShare ? ", and this user has reached its share with " + held + " of the " + all : ""),
                    "delete unused ones, or ask an admin, who sees all: raftlog group list, raftlog group delete GROUP");
        }
    }

    private void requireHeap(String owner) {
        if (heap.tryAcquire(owner, /* isNew= */ false).isPresent()) {
            throw new QueueRefusedException(
                    ErrorCode.BUSY,
                    "the queues and producers of this user or topic have used up their heap",
                    "see who holds most: raftlog cluster health");
        }
    }

    /** Applies a call of the coordinator. Returns false if it was applied before. */
    private synchronized boolean change(String name, long version, QueueChange.Builder change) {
        long current = queues().version(name);
        if (version == current) {
            return false;
        }
        if (version < current) {
            throw new QueueRefusedException(
                    ErrorCode.PLAN_OUTDATED, "a later change of the partition's queues came first", "try again");
        }
        queues().evolve(change.setQueue(name).setVersion(version).build());
        if (change.hasReset() || change.getDelete()) {
            led.remove(name);
        }
        enqueue(change);
        return wakeIf(true);
    }

    private boolean wakeIf(boolean changed) {
        if (changed) {
            revision.advance(revision.offset() + 1);
        }
        return changed;
    }

    private synchronized void enqueue(String name, QueueRange range) {
        QueueChange.Builder last = waiting.isEmpty() ? null : waiting.getLast().change();
        if (last == null
                || last.getVersion() != 0
                || last.getCopied()
                || last.getRangesCount() == 0
                || last.getRangesCount() >= MAX_CHANGE_RANGES
                || !last.getQueue().equals(name)) {
            enqueue(QueueChange.newBuilder().setQueue(name).addRanges(range));
            return;
        }
        // Small batches would otherwise take a range each.
        int index = last.getRangesCount() - 1;
        QueueRange joined =
                range.toBuilder().setFirst(last.getRanges(index).getFirst()).build();
        if (joined.toBuilder().setEnd(range.getFirst()).build().equals(last.getRanges(index))) {
            last.setRanges(index, joined);
        } else {
            last.addRanges(range);
        }
    }

    private synchronized void enqueue(QueueChange.Builder change) {
        latest = new CompletableFuture<>();
        waiting.add(new Pending(change, latest));
    }

    /** Proposes the changes that wait, unless an entry is in flight. */
    public void flush() {
        List<Pending> entry = new ArrayList<>();
        QueueChanges.Builder changes = QueueChanges.newBuilder();
        synchronized (this) {
            if (inFlight || waiting.isEmpty()) {
                return;
            }
            inFlight = true;
            int room = PartitionLogCommandCodec.MAX_BATCHES_BYTES;
            while (!waiting.isEmpty()) {
                QueueChange change = waiting.getFirst().change().build();
                room -= CodedOutputStream.computeMessageSize(QueueChanges.CHANGES_FIELD_NUMBER, change);
                if (room < 0) {
                    break;
                }
                changes.addChanges(change);
                entry.add(waiting.remove());
            }
        }
        propose(changes.build()).whenCompleteAsync((reply, failure) -> settled(entry, failure), executor);
    }

    private CompletableFuture<?> propose(QueueChanges changes) {
        RaftGroupHandle group = machine.group();
        return group.propose(
                PartitionLogCommandCodec.encode(new ChangeQueues(term, changes), group.clusterLevel()), List.of());
    }

    private void settled(List<Pending> entry, @Nullable Throwable failure) {
        List<Pending> neverProposed;
        synchronized (this) {
            inFlight = false;
            recovering = failure != null;
            neverProposed = recovering ? List.copyOf(waiting) : List.of();
            if (recovering) {
                waiting.clear();
                wakeIf(true);
            }
        }
        if (failure == null) {
            flush();
            entry.forEach(pending -> pending.committed().complete(null));
            return;
        }
        // A request may depend on an earlier change, so the outcome of each is unknown.
        var lost = new QueueRefusedException(
                ErrorCode.LEADERSHIP_LOST,
                "leadership of term " + term + " was lost before the change was confirmed",
                "");
        Stream.concat(entry.stream(), neverProposed.stream())
                .forEach(pending -> pending.committed().completeExceptionally(lost));
        recover();
    }

    private void recover() {
        if (ended) {
            return;
        }
        propose(QueueChanges.getDefaultInstance())
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (failure == null) {
                                resume();
                            } else {
                                CompletableFuture.delayedExecutor(BARRIER_RETRY_MS, TimeUnit.MILLISECONDS, executor)
                                        .execute(this::recover);
                            }
                        },
                        executor);
    }

    private synchronized void resume() {
        speculative = null;
        led.clear();
        latest = CompletableFuture.completedFuture(null);
        recovering = false;
    }

    /** Refuses requests from now on. The changes that wait fail with their proposal. */
    void end() {
        ended = true;
        revision.wakeAll();
    }
}
