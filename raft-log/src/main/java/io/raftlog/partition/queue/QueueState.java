package io.raftlog.partition.queue;

import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.QueueRange.Status;
import io.raftlog.partition.v1.StoredQueues;
import java.util.stream.Stream;

/**
 * The replicated state of one queue in one partition. A record below {@link #next} is finished, unless it is listed as
 * unfinished or dead. So the size depends on the number of such records, and not on the distance between them.
 *
 * <p>Not thread-safe.
 */
final class QueueState {
    /** Older ranges of dead records are only counted. */
    static final int MAX_DEAD_RANGES = 1_000;

    /** The estimated heap of a queue and of a range. They include the leader's copy and its locks. */
    private static final int QUEUE_BYTES = 1_024;

    private static final int RANGE_BYTES = 256;

    /** The state of a record. {@link QueueRange} documents the fields. */
    record Progress(Status status, int deliveries, int retries, long notBeforeMs) {
        static final Progress NEW = new Progress(Status.UNFINISHED, 0, 0, 0);
        static final Progress FINISHED = new Progress(Status.FINISHED, 0, 0, 0);

        /** The deliveries that count towards the limit. A worker that asks for a delay limits its retries itself. */
        int charged() {
            return deliveries - retries;
        }

        Progress delivered() {
            return new Progress(status, deliveries + 1, retries, 0);
        }

        Progress delayedUntil(long timeMs) {
            return new Progress(status, deliveries, retries + 1, timeMs);
        }

        Progress dead(Status reason) {
            return new Progress(reason, deliveries, 0, 0);
        }

        QueueRange of(long first, long end) {
            return QueueRange.newBuilder()
                    .setFirst(first)
                    .setEnd(end)
                    .setStatus(status)
                    .setDeliveries(deliveries)
                    .setRetries(retries)
                    .setNotBeforeMs(notBeforeMs)
                    .build();
        }
    }

    private final String name;
    private final String owner;
    private final Ranges<Progress> unfinished = new Ranges<>();
    private final Ranges<Progress> dead = new Ranges<>();
    private long version;
    private long next;
    private boolean copied;
    private long unlisted;
    private long deleted;

    QueueState(StoredQueues.Queue stored) {
        name = stored.getName();
        owner = stored.getOwner();
        version = stored.getVersion();
        next = stored.getNext();
        unlisted = stored.getUnlisted();
        deleted = stored.getDeleted();
        stored.getRangesList().forEach(range -> evolve(range, 0));
        copied = stored.getCopied();
    }

    StoredQueues.Queue toProto() {
        return StoredQueues.Queue.newBuilder()
                .setName(name)
                .setOwner(owner)
                .setVersion(version)
                .setNext(next)
                .setCopied(copied)
                .setUnlisted(unlisted)
                .setDeleted(deleted)
                .addAllRanges(Stream.concat(unfinished.all().stream(), dead.all().stream())
                        .map(range -> range.value().of(range.first(), range.end()))
                        .toList())
                .build();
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

    /** The dead records that are no longer listed. */
    long unlisted() {
        return unlisted;
    }

    /** The offsets that were deleted from the log before they were finished. */
    long deleted() {
        return deleted;
    }

    Ranges<Progress> unfinished() {
        return unfinished;
    }

    Ranges<Progress> dead() {
        return dead;
    }

    long heapBytes() {
        return QUEUE_BYTES
                + 4L * name.length()
                + (long) RANGE_BYTES * (unfinished.all().size() + dead.all().size());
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
        unfinished.remove(first, end);
        long wasDead = dead.remove(first, end);
        var progress =
                new Progress(range.getStatus(), range.getDeliveries(), range.getRetries(), range.getNotBeforeMs());
        switch (range.getStatus()) {
            case UNFINISHED -> unfinished.put(first, end, progress);
            case REJECTED, EXHAUSTED -> dead.put(first, end, progress);
            case UNLISTED -> unlisted += wasDead;
            case FINISHED, UNRECOGNIZED -> {}
        }
        while (dead.all().size() > MAX_DEAD_RANGES) {
            Range<Progress> oldest = dead.all().iterator().next();
            unlisted += dead.remove(oldest.first(), oldest.end());
        }
    }

    /** Forgets the records below the log start offset. */
    void advanceLogStart(long offset) {
        deleted += unfinished.remove(0, offset) + Math.max(0, offset - next);
        dead.remove(0, offset);
        next = Math.max(next, offset);
    }
}
