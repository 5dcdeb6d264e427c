package io.raftlog.budget;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget that callers share. It counts bytes and allocates nothing. Each request, response or frame holds a
 * {@link Lease}, and each lease has an owner, usually the caller's user or address.
 *
 * <ul>
 *   <li><b>Fairness.</b> The next grant goes to the owner that would then hold the least (max-min fairness).
 *   <li><b>Reserve.</b> The last eighth of the capacity is for small leases, and for owners that hold little.
 *   <li><b>Overdraft.</b> One lease at a time, the one that has waited longest, is granted outside the capacity. So
 *       partial requests cannot deadlock, and large ones cannot starve.
 *   <li><b>Eviction.</b> While other leases wait or are refused, stalled leases are evicted.
 * </ul>
 *
 * <p>Thread-safe. Callbacks run outside the lock, on any thread, and must not block.
 */
public final class MemoryPool {
    /** The size in bytes up to which a lease may use the pool's reserve, no matter how much its owner holds. */
    public static final int SMALL_BYTES = 64 << 10;

    private static final long CHECK_INTERVAL_MS = 250;

    /**
     * A lease is stalled if more than this many checks pass before it transfers a tenth of its size. The pool counts
     * its periodic checks instead of measuring time, so that a pause of this process does not make its callers look
     * stalled.
     */
    static final int STALL_CHECKS = 4;

    private static final int MIN_PROGRESS_DIVISOR = 10;
    private static final long MIN_HEADROOM_BYTES = 8 << 20;

    /**
     * A snapshot for metrics.
     *
     * @param waiting the number of leases that wait now
     * @param evicted the number of leases evicted since the start
     * @param refused the number of failed {@link Lease#tryAcquire} calls and abandoned waits since the start
     */
    public record Usage(int waiting, long evicted, long refused) {}

    /** The totals of one owner. It exists while any lease of the owner holds or waits for bytes. */
    private static final class Account {
        private long bytes;
        private int leases;
    }

    private final long capacity;
    private final long headroom;
    private final Executor checks;
    private final Map<Object, Account> accounts = new HashMap<>();
    /** The leases that hold or wait for bytes, oldest first. */
    private final Set<Lease> leases = new LinkedHashSet<>();
    /** The leases that wait, in order of arrival. */
    private final Set<Lease> waiting = new LinkedHashSet<>();
    /** The callbacks that run as soon as the lock is released. */
    private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();

    private @Nullable Lease overdraft;
    private long usedBytes;
    private long evictions;
    private long refusals;
    /**
     * A countdown of the periodic checks for stalled leases. The checks run while it is positive. A check decrements it
     * only if no lease is waiting.
     */
    private int remainingChecks;

    private volatile boolean scarce;
    private volatile boolean backedUp;

    /** @param capacity in bytes */
    public MemoryPool(long capacity) {
        this(
                capacity,
                Math.max(MIN_HEADROOM_BYTES, capacity / 2),
                CompletableFuture.delayedExecutor(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS, Runnable::run));
    }

    /**
     * @param headroom the bytes by which {@link Lease#resize} may exceed the capacity before it evicts
     * @param checks runs each check for stalled leases after a delay
     */
    public MemoryPool(long capacity, long headroom, Executor checks) {
        this.capacity = capacity;
        this.headroom = headroom;
        this.checks = checks;
    }

    /**
     * Creates an empty lease for memory that a remote caller can keep occupied.
     *
     * @param owner compared by {@code equals}
     * @param onEviction must lead to the lease's release, usually by closing the connection
     */
    public Lease lease(Object owner, Runnable onEviction) {
        return lease(owner, onEviction, () -> false);
    }

    /**
     * @param paused whether the node's own back-pressure is blocking the caller, in which case the lease does not count
     *     as stalled. Called under the pool's lock
     */
    public Lease lease(Object owner, Runnable onEviction, BooleanSupplier paused) {
        return new Lease(owner, onEviction, paused);
    }

    /** Creates an empty lease for the node's own work. It is never evicted. */
    public Lease lease(Object owner) {
        return new Lease(owner, null, () -> false);
    }

    public long capacity() {
        return capacity;
    }

    public synchronized long usedBytes() {
        return usedBytes;
    }

    /** Returns whether more than half of the capacity is in use, or a lease waits. */
    public boolean isScarce() {
        return scarce;
    }

    /** Returns whether pinned (non-evictable) leases held more than a quarter of the capacity at the latest check. */
    public boolean isBackedUp() {
        return backedUp;
    }

    public synchronized Usage usage() {
        return new Usage(waiting.size(), evictions, refusals);
    }

    /** The memory of one request, response or frame. A lease can be reused after its release. Thread-safe. */
    public final class Lease {
        private final Object owner;
        private final @Nullable Runnable onEviction;
        private final BooleanSupplier paused;
        private final AtomicLong transferred = new AtomicLong();

        private volatile long bytes;
        private volatile boolean pinned;
        private @Nullable Account account;
        /** The size that this lease waits for; 0 if it does not wait. */
        private long target;

        private Runnable onResume = () -> {};
        private int idleChecks;
        private boolean evicted;

        private Lease(Object owner, @Nullable Runnable onEviction, BooleanSupplier paused) {
            this.owner = owner;
            this.onEviction = onEviction;
            this.paused = paused;
        }

        public long bytes() {
            return bytes;
        }

        /**
         * Grows the lease to at least {@code needed} bytes, or waits. While memory is scarce, the lease grows to
         * {@code total} in one step, so that partly reserved requests never hold more than half of the capacity.
         *
         * @param total the final size of the request
         * @param onResume runs when the wait ends, because the bytes are granted or the lease is released
         * @return false if the lease waits
         */
        public boolean reserve(long needed, long total, Runnable onResume) {
            return needed <= bytes
                    || update(() -> {
                        if (waiting.isEmpty() && usedBytes + needed - bytes <= capacity / 2) {
                            setBytes(needed);
                        } else if (target == 0) {
                            target = Math.max(needed, total);
                            waiting.add(this);
                            grantWaiting();
                            if (target > 0) {
                                this.onResume = onResume;
                                open();
                                startChecks();
                            }
                        }
                        return target == 0;
                    });
        }

        /**
         * Grows the lease by {@code more} bytes or not at all, without waiting. While the pool's usage is at most
         * {@link MemoryPool#maxStalledBytes}, any amount is granted, so that no request starves.
         */
        public boolean tryAcquire(long more) {
            return update(() -> {
                if (usedBytes <= maxStalledBytes() || fits(bytes + more, waiting.isEmpty())) {
                    setBytes(bytes + more);
                    return true;
                }
                refusals++;
                startChecks();
                return false;
            });
        }

        /**
         * Sets the size without waiting, for bytes that are in memory already. If the pool then exceeds its capacity
         * plus headroom, it evicts the oldest leases of the owner that holds the most. Has no effect while the lease
         * waits.
         */
        public void resize(long size) {
            if (size != bytes) {
                update(() -> {
                    if (target == 0) {
                        setBytes(size);
                        grantWaiting();
                    }
                    if (pooledBytes() > capacity) {
                        evictBeyondHeadroom(this);
                        startChecks();
                    }
                    return true;
                });
            }
        }

        /** Reports bytes that were received from the caller or sent to it. */
        public void progress(long transferredBytes) {
            transferred.addAndGet(transferredBytes);
        }

        /**
         * Exempts the lease from eviction until {@link #unpin}. Use it while closing the connection would not free the
         * memory.
         */
        public void pin() {
            pinned = true;
        }

        public void unpin() {
            pinned = false;
        }

        /** Releases all bytes and ends the wait, if any. Idempotent. */
        public void release() {
            update(() -> {
                if (target > 0) {
                    refusals++;
                    stopWaiting();
                }
                setBytes(0);
                grantWaiting();
                return true;
            });
        }

        private Account open() {
            if (account == null) {
                account = accounts.computeIfAbsent(owner, first -> new Account());
                account.leases++;
                leases.add(this);
            }
            return account;
        }

        private void setBytes(long size) {
            Account open = open();
            open.bytes += size - bytes;
            usedBytes += size - bytes;
            bytes = size;
            if (size == 0) {
                leases.remove(this);
                if (--open.leases == 0) {
                    accounts.remove(owner);
                }
                account = null;
                evicted = false;
                idleChecks = 0;
                overdraft = overdraft == this ? null : overdraft;
            }
        }

        private void stopWaiting() {
            waiting.remove(this);
            callbacks.add(onResume);
            onResume = () -> {};
            target = 0;
            idleChecks = 0;
        }

        /** The bytes that the owner would hold if this lease had the given size. */
        private long ownerBytesAt(long size) {
            Account known = account == null ? accounts.get(owner) : account;
            return (known == null ? 0 : known.bytes) + size - bytes;
        }

        private long ownerBytes() {
            return ownerBytesAt(bytes);
        }

        /**
         * @param isNext whether this lease is next in line for memory. If it is not, it fits only if it may use the
         *     pool's reserve (the last eighth of the capacity), because it is small or its owner holds little
         */
        private boolean fits(long size, boolean isNext) {
            long pooled = pooledBytes() + size - bytes;
            boolean mayUseReserve = size <= SMALL_BYTES || ownerBytesAt(size) <= capacity / 16;
            return mayUseReserve ? pooled <= capacity : isNext && pooled <= capacity - capacity / 8;
        }

        private boolean isEvictable() {
            return onEviction != null && !pinned && !evicted && bytes > 0;
        }

        private void countCheck() {
            idleChecks++;
            if (target > 0 || transferred.get() > bytes / MIN_PROGRESS_DIVISOR || paused.getAsBoolean()) {
                transferred.set(0);
                idleChecks = 1;
            }
        }

        private void evict() {
            evicted = true;
            evictions++;
            callbacks.add(Objects.requireNonNull(onEviction));
        }
    }

    /** Makes a change under the lock, then runs the callbacks that it has caused. Returns the change's result. */
    private boolean update(BooleanSupplier change) {
        boolean result;
        synchronized (this) {
            result = change.getAsBoolean();
            scarce = usedBytes > capacity / 2 || !waiting.isEmpty();
        }
        for (Runnable callback = callbacks.poll(); callback != null; callback = callbacks.poll()) {
            callback.run();
        }
        return result;
    }

    /**
     * The bytes that count against the capacity: those of all leases except the overdraft, the one lease that may
     * exceed it.
     */
    private long pooledBytes() {
        return usedBytes - (overdraft == null ? 0 : overdraft.bytes);
    }

    /**
     * The total bytes that stalled leases may hold without being evicted. This allowance keeps overload alone from
     * disconnecting slow callers.
     */
    private long maxStalledBytes() {
        return capacity / 4;
    }

    private long bytesOf(Predicate<Lease> filter) {
        return leases.stream().filter(filter).mapToLong(Lease::bytes).sum();
    }

    private void grantWaiting() {
        while (!waiting.isEmpty()) {
            Lease next = nextGrant();
            if (next == null) {
                return;
            }
            next.setBytes(next.target);
            next.stopWaiting();
        }
    }

    private @Nullable Lease nextGrant() {
        if (overdraft != null && overdraft.target > 0) {
            return overdraft;
        }
        Lease fairest = null;
        Lease outOfTurn = null;
        for (Lease lease : waiting) {
            fairest = fairer(fairest, lease);
            outOfTurn = lease.fits(lease.target, false) ? fairer(outOfTurn, lease) : outOfTurn;
        }
        if (fairest != null && fairest.fits(fairest.target, true)) {
            return fairest;
        }
        if (outOfTurn != null || overdraft != null) {
            return outOfTurn;
        }
        overdraft = waiting.iterator().next();
        return overdraft;
    }

    private static Lease fairer(@Nullable Lease earlier, Lease later) {
        return earlier == null || later.ownerBytesAt(later.target) < earlier.ownerBytesAt(earlier.target)
                ? later
                : earlier;
    }

    private void evictBeyondHeadroom(Lease newest) {
        long max = capacity + headroom;
        while (pooledBytes() > max && pooledBytes() - bytesOf(lease -> lease.evicted) > max) {
            Lease victim = leases.stream()
                    .filter(lease -> lease != newest && lease.isEvictable())
                    .reduce((older, newer) -> newer.ownerBytes() > older.ownerBytes() ? newer : older)
                    .orElse(null);
            if (victim == null) {
                return;
            }
            victim.evict();
        }
    }

    /**
     * Starts or extends the periodic checks that evict stalled leases. The checks continue for a while even if no lease
     * waits, so that a caller that was refused by {@link Lease#tryAcquire} finds free memory when it retries.
     */
    private void startChecks() {
        if (remainingChecks == 0) {
            scheduleCheck();
        }
        remainingChecks = 2 * STALL_CHECKS;
    }

    private void scheduleCheck() {
        callbacks.add(() -> checks.execute(() -> update(() -> {
            evictStalled();
            if (!waiting.isEmpty() || --remainingChecks > 0) {
                scheduleCheck();
            }
            return true;
        })));
    }

    private void evictStalled() {
        backedUp = bytesOf(lease -> lease.pinned) > capacity / 4;
        leases.stream().filter(Lease::isEvictable).forEach(Lease::countCheck);
        List<Lease> stalled = leases.stream()
                .filter(lease -> lease.isEvictable() && lease.idleChecks > STALL_CHECKS)
                .sorted(Comparator.comparingLong(Lease::ownerBytes)
                        .thenComparingLong(Lease::bytes)
                        .reversed())
                .toList();
        long stalledBytes = stalled.stream().mapToLong(Lease::bytes).sum();
        for (Lease lease : stalled) {
            if (stalledBytes > maxStalledBytes() || lease == overdraft) {
                stalledBytes -= lease.bytes;
                lease.evict();
            }
        }
    }
}
