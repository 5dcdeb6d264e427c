package io.raftlog.log.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.common.DaemonThreads;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Downloads parts and indexes on its own threads, and keeps them until they are read. It uses no disk, so it works on a full one. Its
 * references are soft, so it only takes heap that is free. Downloads in progress hold up to a quarter of the capacity, or the largest batch.
 *
 * <p>A download is admitted only if there is room for its result. So many readers slow each other down, but do not evict what another
 * is about to read.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class RemoteCache implements AutoCloseable {
    /** A reader gets an error if a download takes longer. The download continues, and a later read finds it. */
    public static final Duration SLOW = Duration.ofSeconds(5);

    private static final long MAX_CAPACITY = 256 << 20;

    /** A failure is reported for this long, before the download is tried again. */
    private static final Duration FAILURE_BACKOFF = Duration.ofSeconds(1);

    /** An entry that is not read to its end is kept for at least this long after its last use. */
    private static final Duration MIN_IDLE = Duration.ofSeconds(2);

    private static final Duration NO_ROOM_BACKOFF = Duration.ofMillis(50);

    interface Download<T> {
        T run() throws IOException;
    }

    private static final class Entry {
        /** Completes when the download has ended, or is {@link #SLOW}. */
        final CompletableFuture<Void> ready = new CompletableFuture<>();

        int bytes;
        long usedNanos;
        boolean done;
        boolean consumed;

        @Nullable
        SoftReference<Object> value;

        @Nullable
        Exception failure;
    }

    private final long capacity;
    private final long bytesPerSecond;
    private final LongSupplier nanoTime;
    private final int maxInFlightBytes;
    private final Semaphore inFlight;
    private final ThreadPoolExecutor threads;
    private final LongAdder downloadedBytes = new LongAdder();

    @GuardedBy("this")
    private final Map<Object, Entry> entries = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

    @GuardedBy("this")
    private long usedBytes;

    @GuardedBy("this")
    private long unconsumedBytes;

    /** The rate limit admits no download before this time. */
    @GuardedBy("this")
    private long notBeforeNanos;

    /** @param bytesPerSecond limits the downloads; 0 for no limit */
    public RemoteCache(long bytesPerSecond) {
        this(Math.min(MAX_CAPACITY, Runtime.getRuntime().maxMemory() / 8), bytesPerSecond, System::nanoTime);
    }

    RemoteCache(long capacity, long bytesPerSecond, LongSupplier nanoTime) {
        this.capacity = capacity;
        this.bytesPerSecond = bytesPerSecond;
        this.nanoTime = nanoTime;
        this.notBeforeNanos = nanoTime.getAsLong();
        this.maxInFlightBytes = (int) Math.max(RecordBatch.MAX_BYTES, capacity / 4);
        this.inFlight = new Semaphore(maxInFlightBytes, true);
        this.threads = new ThreadPoolExecutor(
                maxInFlightParts(),
                maxInFlightParts(),
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                DaemonThreads.numbered("raftlog-downloads"));
        threads.allowCoreThreadTimeOut(true);
    }

    /** The number of parts of 1 MiB that can be downloaded at once. */
    int maxInFlightParts() {
        return maxInFlightBytes >> 20;
    }

    /** Whether a download has been started, and its result is not yet evicted. */
    synchronized boolean contains(Object key) {
        return current(key) != null;
    }

    /**
     * Returns a cached value, or starts its download.
     *
     * @param bytes the heap that the value is expected to take
     * @throws DownloadPendingException if it is not there yet
     * @throws RemoteReadException if the download has failed or is slow
     */
    synchronized <T> T get(Object key, Class<T> type, int bytes, Download<T> download) throws RemoteReadException {
        Entry entry = current(key);
        if (entry == null) {
            entry = start(key, bytes, download);
        }
        if (entry == null) {
            throw new DownloadPendingException(new CompletableFuture<Void>()
                    .completeOnTimeout(null, NO_ROOM_BACKOFF.toMillis(), TimeUnit.MILLISECONDS));
        }
        Object value = entry.value == null ? null : entry.value.get();
        if (value != null) {
            entry.usedNanos = nanoTime.getAsLong();
            return type.cast(value);
        }
        if (entry.failure != null) {
            throw new RemoteReadException(entry.failure);
        }
        throw entry.done || !entry.ready.isDone()
                ? new DownloadPendingException(entry.ready)
                : new RemoteReadException("a download has taken more than " + SLOW.toSeconds() + " s");
    }

    /** Starts a download that no reader waits for yet. Half of the capacity is left to those that one does. Returns false if there is no room. */
    synchronized boolean prefetch(Object key, int bytes, Download<?> download) {
        if (current(key) != null) {
            return true;
        }
        evict(capacity / 2 - bytes, this::unconsumedBytes, entry -> !entry.consumed && isIdle(entry));
        return unconsumedBytes + bytes <= capacity / 2 && start(key, bytes, download) != null;
    }

    /** Notes that a reader has reached the end of a value, so that it is evicted first. */
    synchronized void consumed(Object key) {
        Entry entry = entries.get(key);
        if (entry != null && entry.done && !entry.consumed) {
            entry.consumed = true;
            unconsumedBytes -= entry.bytes;
        }
    }

    @GuardedBy("this")
    private @Nullable Entry current(Object key) {
        Entry entry = entries.get(key);
        if (entry == null || !entry.done) {
            return entry;
        }
        boolean isGone = entry.value == null
                ? nanoTime.getAsLong() - entry.usedNanos > FAILURE_BACKOFF.toNanos()
                : entry.value.get() == null;
        if (isGone) {
            resize(entry, 0);
            entries.remove(key);
        }
        return isGone ? null : entry;
    }

    @GuardedBy("this")
    private @Nullable Entry start(Object key, int bytes, Download<?> download) {
        long now = nanoTime.getAsLong();
        if (now - notBeforeNanos < 0 || threads.isShutdown()) {
            return null;
        }
        evict(capacity - bytes, this::usedBytes, entry -> entry.consumed);
        evict(capacity - bytes, this::usedBytes, this::isIdle);
        if (usedBytes + bytes > capacity && usedBytes > 0) {
            return null;
        }
        if (bytesPerSecond > 0) {
            // Readers poll, so the time between two of their attempts is credited.
            notBeforeNanos = Math.max(notBeforeNanos, now - 2 * NO_ROOM_BACKOFF.toNanos())
                    + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        }
        var entry = new Entry();
        entry.ready.completeOnTimeout(null, SLOW.toMillis(), TimeUnit.MILLISECONDS);
        resize(entry, bytes);
        entries.put(key, entry);
        threads.execute(() -> run(entry, Math.min(bytes, maxInFlightBytes), download));
        return entry;
    }

    private synchronized long usedBytes() {
        return usedBytes;
    }

    private synchronized long unconsumedBytes() {
        return unconsumedBytes;
    }

    private boolean isIdle(Entry entry) {
        return entry.done && (entry.value == null || nanoTime.getAsLong() - entry.usedNanos > MIN_IDLE.toNanos());
    }

    /** Evicts matching entries, the least recently used first, until a size is within a limit. */
    @GuardedBy("this")
    private void evict(long limit, LongSupplier size, Predicate<Entry> evictable) {
        for (Iterator<Entry> all = entries.values().iterator(); size.getAsLong() > limit && all.hasNext(); ) {
            Entry entry = all.next();
            if (evictable.test(entry)) {
                resize(entry, 0);
                all.remove();
            }
        }
    }

    @GuardedBy("this")
    private void resize(Entry entry, int bytes) {
        usedBytes += bytes - entry.bytes;
        unconsumedBytes += entry.consumed ? 0 : bytes - entry.bytes;
        entry.bytes = bytes;
    }

    private void run(Entry entry, int permits, Download<?> download) {
        Object value = null;
        Exception failure = new IOException("the download has ended unexpectedly");
        inFlight.acquireUninterruptibly(permits);
        try {
            value = download.run();
        } catch (IOException | RuntimeException e) {
            failure = e;
        } finally {
            inFlight.release(permits);
            finish(entry, value, failure);
            entry.ready.complete(null);
        }
    }

    private synchronized void finish(Entry entry, @Nullable Object value, Exception failure) {
        entry.done = true;
        entry.usedNanos = nanoTime.getAsLong();
        if (value == null) {
            entry.failure = failure;
            return;
        }
        entry.value = new SoftReference<>(value);
        if (value instanceof RemoteIndex index) {
            resize(entry, index.heapBytes());
        } else {
            downloadedBytes.add(entry.bytes);
        }
    }

    /** The bytes of batches that were downloaded for readers since the start. */
    public long downloadedBytes() {
        return downloadedBytes.sum();
    }

    @Override
    public synchronized void close() {
        threads.shutdownNow();
    }
}
