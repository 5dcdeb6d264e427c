package io.raftlog.raft.machine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cache of the data of entries that are not yet in the state machine's files, or not yet sent to every follower. Ratis may read
 * an entry's data as soon as it is appended, so the data must be cached by then.
 *
 * <p>Thread-safe. Does no I/O, because truncation calls it under the Raft log's lock.
 */
final class UnreplicatedData {
    private final ConcurrentSkipListMap<Long, ByteString> byIndex = new ConcurrentSkipListMap<>();
    private final AtomicLong totalBytes;
    private final long maxBytes;
    /** The index up to which the entries' data is in the state machine's files. */
    @GuardedBy("this")
    private long written = -1;

    @GuardedBy("this")
    private long truncations;

    /** The last index whose data {@link #detach} has copied out of the produce request's array. */
    @GuardedBy("this")
    private long copied = -1;

    /**
     * @param totalBytes bytes kept by all groups of this node
     * @param maxBytes the limit for {@code totalBytes}. Above it, data that is written is released even if it must be
     *     read again for a slow follower
     */
    UnreplicatedData(AtomicLong totalBytes, long maxBytes) {
        this.totalBytes = totalBytes;
        this.maxBytes = maxBytes;
    }

    void put(long index, ByteString data) {
        totalBytes.addAndGet(data.size());
        ByteString replaced = byIndex.put(index, data);
        if (replaced != null) {
            totalBytes.addAndGet(-replaced.size());
        }
    }

    @Nullable
    ByteString get(long index) {
        return byIndex.get(index);
    }

    boolean isEmpty() {
        return byIndex.isEmpty();
    }

    /** Whether the total size cached by all groups of this node exceeds the limit. */
    boolean isBeyondLimit() {
        return totalBytes.get() > maxBytes;
    }

    /** Returns the number of truncations so far. Read it before a flush starts, and pass it to {@link #flushed}. */
    synchronized long truncations() {
        return truncations;
    }

    /**
     * Records a completed flush. The flush is ignored if it overlapped a truncation, because the flushed entries may
     * have been replaced.
     *
     * @param upTo last index whose data is written according to the flush
     * @param truncationsBefore number of truncations when the flush started
     */
    synchronized void flushed(long upTo, long truncationsBefore) {
        if (truncations == truncationsBefore) {
            written = upTo;
        }
    }

    /**
     * Releases data that is written and was sent to all followers.
     *
     * @param sent the last index that was sent to every follower
     */
    synchronized void release(long sent) {
        long upTo = Math.min(written, sent);
        for (var first = byIndex.firstEntry(); first != null; first = byIndex.firstEntry()) {
            long index = first.getKey();
            if (index > upTo && (index > written || !isBeyondLimit())) {
                return;
            }
            remove(index);
        }
    }

    /**
     * Copies the data of applied entries that still wait for a slow follower. A batch is a slice of its produce
     * request's array. Without the copy it would retain that array, which no budget counts once the request is
     * answered. Entries that await the local flush are skipped, because they are usually released right after it.
     */
    synchronized void detach(long applied) {
        long upTo = Math.min(applied, written);
        if (upTo > copied) {
            byIndex.subMap(copied, false, upTo, true)
                    .forEach((index, data) ->
                            byIndex.replace(index, data, UnsafeByteOperations.unsafeWrap(data.toByteArray())));
            copied = upTo;
        }
    }

    /** Drops the data of truncated entries, from {@code index} on, inclusive. */
    synchronized void truncate(long index) {
        truncations++;
        written = Math.min(written, index - 1);

        byIndex.tailMap(index, true).keySet().forEach(this::remove);
    }

    private void remove(long index) {
        ByteString removed = byIndex.remove(index);
        if (removed != null) {
            totalBytes.addAndGet(-removed.size());
        }
    }
}
