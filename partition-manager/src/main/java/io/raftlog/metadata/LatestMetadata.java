package io.raftlog.metadata;

import io.raftlog.metadata.transaction.Transactions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Holds this node's latest metadata image and transaction state. The metadata state machine publishes them, and all
 * other components read them here.
 *
 * <p>Thread-safe.
 */
public final class LatestMetadata {
    private final List<Consumer<MetadataImage>> listeners = new CopyOnWriteArrayList<>();
    private final SortedMap<Long, List<CompletableFuture<MetadataImage>>> waiting = new TreeMap<>();
    private final List<Runnable> transactionListeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage latest = MetadataImage.EMPTY;
    /** The version of the last image that all listeners have seen. Guarded by {@link #waiting}. */
    private long announced;

    private volatile Transactions transactions = new Transactions(List.of());

    public MetadataImage latest() {
        return latest;
    }

    /** The listener is called on the apply thread and must not block. */
    public void listen(Consumer<MetadataImage> listener) {
        listeners.add(listener);
    }

    /** Returns a live view of the transactions, which changes as commands are applied. */
    public Transactions transactions() {
        return transactions;
    }

    /** Registers a listener for transaction changes. It is called on the apply thread and must not block. */
    public void listenToTransactions(Runnable listener) {
        transactionListeners.add(listener);
    }

    void publish(Transactions changed) {
        transactions = changed;
        transactionListeners.forEach(Runnable::run);
    }

    /**
     * Completes, on the apply thread, with the first image of at least this version, once the listeners have seen it. A caller that gives up must fail
     * the future, for example with a timeout, so that it is released.
     */
    public CompletableFuture<MetadataImage> atLeast(long version) {
        CompletableFuture<MetadataImage> future = new CompletableFuture<>();
        synchronized (waiting) {
            if (announced < version) {
                waiting.computeIfAbsent(version, key -> new ArrayList<>()).add(future);
                future.exceptionally(failure -> release(version));
                return future;
            }
        }
        future.complete(latest);
        return future;
    }

    private MetadataImage release(long version) {
        synchronized (waiting) {
            waiting.computeIfPresent(version, (key, futures) -> {
                futures.removeIf(CompletableFuture::isDone);
                return futures.isEmpty() ? null : futures;
            });
        }
        return latest;
    }

    void publish(MetadataImage image) {
        latest = image;
        listeners.forEach(listener -> listener.accept(image));
        List<CompletableFuture<MetadataImage>> reached = new ArrayList<>();
        synchronized (waiting) {
            announced = image.version();
            Map<Long, List<CompletableFuture<MetadataImage>>> due = waiting.headMap(image.version() + 1);
            due.values().forEach(reached::addAll);
            due.clear();
        }
        reached.forEach(future -> future.complete(image));
    }
}
