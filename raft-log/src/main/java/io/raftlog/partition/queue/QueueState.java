package io.raftlog.partition.queue;

import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.StoredQueues;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The replicated state of one queue in one partition. A record below {@link #next} is finished, unless it is listed as
 * unfinished or dead. So the size depends on the number of such records, and not on the distance between them.
 *
 * <p>Not thread-safe.
 */
final class QueueState {
    /** At level 1, older ranges of dead records are only counted. */
    private static final int LEVEL_1_DEAD_RANGES = 1_000;

    /** The estimated heap of a queue and of a held range. They include the leader's copy and its locks. */
    private static final int QUEUE_BYTES = 1_024;

    private static final int HELD_RANGE_BYTES = 256;

    private final String name;
    private final String owner;
    private final Ranges<Progress> held = new Ranges<>();
    private final PackedRanges waiting;
    private final PackedRanges dead;
    private boolean isLevel1;
    private long version;
    private long next;
    private boolean copied;
    private long unlisted;
    private long deleted;

    /** @param isLevel1 see {@link StoredQueues#getLevel} */
    QueueState(StoredQueues.Queue stored, boolean isLevel1) {
        this.isLevel1 = isLevel1;
        name = stored.getName();
        owner = stored.getOwner();
        version = stored.getVersion();
        next = stored.getNext();
        unlisted = stored.getUnlisted();
        deleted = stored.getDeleted();
        waiting = new PackedRanges(stored.getWaitingList());
        dead = new PackedRanges(stored.getDeadList());
        stored.getRangesList().forEach(range -> evolve(range, 0));
        copied = stored.getCopied();
    }

    StoredQueues.Queue toProto() {
        var stored = StoredQueues.Queue.newBuilder()
                .setName(name)
                .setOwner(owner)
                .setVersion(version)
                .setNext(next)
                .setCopied(copied)
                .setUnlisted(unlisted)
                .setDeleted(deleted);
        Stream<Range<Progress>> listed = held.all().stream();
        if (isLevel1) {
            listed = Stream.concat(
                    Stream.concat(listed, waiting.within(0, next)).sorted(Comparator.comparingLong(Range::first)),
                    dead.within(0, next));
        } else {
            stored.addAllWaiting(waiting.toPages()).addAllDead(dead.toPages());
        }
        listed.forEach(range -> stored.addRanges(range.value().toProto(range.first(), range.end())));
        return stored.build();
    }

    void leaveLevel1() {
        isLevel1 = false;
    }

    boolean isLevel1() {
        return isLevel1;
    }

    /** The principal for whose share of the heap the queue counts; empty for none. */
    String owner() {
        return owner;
    }

    /** The version of the coordinator's latest call. An older call is ignored. */
    long version() {
        return version;
    }

    /** The first offset that was never handed out. */
    long next() {
        return next;
    }

    /** Whether a mirror has set the position, and no worker has moved it. */
    boolean isCopied() {
        return copied;
    }

    /** The dead records that were dropped from the list at level 1. */
    long unlisted() {
        return unlisted;
    }

    /** The offsets that were deleted from the log while they were unfinished or dead. */
    long deleted() {
        return deleted;
    }

    /** The unfinished records that workers hold. */
    Ranges<Progress> held() {
        return held;
    }

    /** The other unfinished records below {@link #next}, whether they are due or delayed. */
    PackedRanges waiting() {
        return waiting;
    }

    PackedRanges dead() {
        return dead;
    }

    long heapBytes() {
        return QUEUE_BYTES
                + 4L * name.length()
                + (long) HELD_RANGE_BYTES * held.all().size()
                + packedHeapBytes();
    }

    /** The heap of the waiting and dead records, with the leader's copy. */
    long packedHeapBytes() {
        return 2 * (waiting.heapBytes() + dead.heapBytes());
    }

    void markCopied() {
        copied = true;
    }

    void raiseVersion(long to) {
        version = Math.max(version, to);
    }

    /** Sets the state of a range. The log start may have passed it since the leader decided that. */
    void evolve(QueueRange range, long logStartOffset) {
        long first = Math.max(range.getFirst(), logStartOffset);
        long end = range.getEnd();
        if (first >= end) {
            return;
        }
        if (first > next) {
            throw new IllegalStateException("a queue would skip the offsets from " + next + " to " + first);
        }
        next = Math.max(next, end);
        copied = false;
        long wasDead = 0;
        // Most changes end a delivery, and need not decode a page.
        if (held.remove(first, end) < end - first) {
            waiting.remove(first, end);
            wasDead = dead.remove(first, end);
        }
        Progress progress = Progress.of(range);
        switch (range.getStatus()) {
            case UNFINISHED -> {
                if (progress.isHeld()) {
                    held.put(first, end, progress);
                } else {
                    waiting.put(first, end, progress);
                }
            }
            case REJECTED, EXHAUSTED -> dead.put(first, end, progress);
            case UNLISTED -> unlisted += wasDead;
            case FINISHED, UNRECOGNIZED -> {}
        }
        while (isLevel1 && dead.rangeCount() > LEVEL_1_DEAD_RANGES) {
            unlisted += dead.remove(
                    0, dead.within(0, next).findFirst().orElseThrow().end());
        }
    }

    /** Forgets the records below the log start offset, and counts those that were not finished. */
    void advanceLogStart(long offset) {
        long wasDead = dead.remove(0, offset);
        deleted += held.remove(0, offset)
                + waiting.remove(0, offset)
                + Math.max(0, offset - next)
                + (isLevel1 ? 0 : wasDead);
        next = Math.max(next, offset);
    }
}
