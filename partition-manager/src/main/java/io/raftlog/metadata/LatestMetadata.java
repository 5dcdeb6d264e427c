package io.raftlog.metadata;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's latest metadata image and transaction state. The node's replica of the metadata group or its copy as
 * an observer publishes them, and all other components read them here.
 *
 * <p>Both exist while the node changes its role. Whichever has applied the later Raft entry is published, so readers
 * never see an older state after a newer one. "The apply thread" is the thread of either.
 *
 * <p>Thread-safe.
 */
public final class LatestMetadata {
    private final List<Consumer<MetadataImage>> listeners = new CopyOnWriteArrayList<>();

    @GuardedBy("itself")
    private final SortedMap<Long, List<CompletableFuture<MetadataImage>>> waiting = new TreeMap<>();

    private final List<Runnable> transactionListeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage latest = MetadataImage.EMPTY;
    /** The version of the last image that all listeners have seen. */
    @GuardedBy("waiting")
    private long announced;

    private volatile Transactions transactions = new Transactions(List.of());

    private record IndexWaiter(long index, CompletableFuture<Void> reached) {}

    private final Queue<IndexWaiter> indexWaiters = new ConcurrentLinkedQueue<>();

    /** Also held while a command is applied, because readers see the published transactions as they change. */
    private final Object publishing = new Object();

    /** The index of the last Raft entry that is published. Written under {@link #publishing}. */
    private volatile long index = -1;

    private final AtomicReference<@Nullable DigestMarker> marker = new AtomicReference<>();
    private volatile Runnable markerListener = () -> {};

    private volatile BooleanSupplier trusted = () -> true;

    /** Sets the source of {@link #isTrusted}. */
    public void trustIf(BooleanSupplier condition) {
        trusted = condition;
    }

    /**
     * Whether this node may delete data because its metadata says so, and pass that metadata on. It may not while the
     * metadata differs from that of the other nodes, or has yet to be compared with it.
     */
    public boolean isTrusted() {
        return trusted.getAsBoolean();
    }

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

    /** The index of a Raft entry that includes all that readers have seen; -1 if nothing is published yet. */
    public long index() {
        synchronized (publishing) {
            return index;
        }
    }

    /** Like {@link #atLeast}, but waits for a Raft index, and so also for changes of transactions. */
    public CompletableFuture<Void> atIndex(long atLeast) {
        var waiter = new IndexWaiter(atLeast, new CompletableFuture<>());
        indexWaiters.add(waiter);
        waiter.reached().whenComplete((done, failure) -> indexWaiters.remove(waiter));
        if (index >= atLeast) {
            waiter.reached().complete(null);
        }
        return waiter.reached();
    }

    /** Returns the latest marker that was applied since the last call; empty if there is none. */
    public Optional<DigestMarker> takeMarker() {
        return Optional.ofNullable(marker.getAndSet(null));
    }

    /** Sets the listener that runs when {@link #takeMarker} has a new marker. It runs on the apply thread, and must not block. */
    public void onMarker(Runnable listener) {
        markerListener = listener;
    }

    void mark(DigestMarker applied) {
        marker.set(applied);
        markerListener.run();
    }

    /** Applies the command of a Raft entry, and publishes the result unless a later entry is published. */
    MetadataReply apply(long entryIndex, MetadataState state, Command command) {
        synchronized (publishing) {
            MetadataReply reply = state.apply(command);
            offer(entryIndex, state, reply instanceof MetadataReply.Transactions);
            return reply;
        }
    }

    /** Publishes the state after a Raft entry, unless a later entry is published. */
    void offer(long entryIndex, MetadataState state) {
        synchronized (publishing) {
            offer(entryIndex, state, false);
        }
    }

    private void offer(long entryIndex, MetadataState state, boolean transactionsChanged) {
        if (isAhead(entryIndex)) {
            return;
        }
        // Publish the image first, so that a thread that sees a transaction also sees the cluster level that enables
        // transactions.
        boolean imageChanged = state.image().version() != latest.version();
        if (imageChanged) {
            publish(state.image());
        }
        // Also publish the transactions when the image has changed, because deleting a topic can complete transactions
        // that producers are waiting for.
        if (imageChanged || transactionsChanged || state.transactions() != transactions) {
            publish(state.transactions());
        }
        index = entryIndex;
        for (IndexWaiter waiter : indexWaiters) {
            if (waiter.index() <= entryIndex) {
                waiter.reached().complete(null);
            }
        }
    }

    private boolean isAhead(long entryIndex) {
        return index > entryIndex;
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
