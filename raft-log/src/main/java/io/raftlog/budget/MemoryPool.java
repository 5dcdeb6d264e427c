package io.raftlog.budget;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget that callers share. It counts bytes and allocates nothing. Each request, response or frame holds a
 * {@link Lease}, and each lease has an owner, usually the caller's address.
 *
 * <ul>
 *   <li><b>Fairness.</b> The next grant goes to the owner that would then hold the least (max-min fairness), and to
 *       that owner's smallest request.
 *   <li><b>Reserve.</b> The last eighth of the capacity is for small leases, and for owners that hold little.
 *   <li><b>Overdraft.</b> One lease at a time, the one that has waited longest, is granted outside the capacity. So
 *       partial requests cannot deadlock, and large ones cannot starve.
 *   <li><b>Eviction.</b> While others wait or are refused, stalled leases are evicted.
 * </ul>
 *
 * <p>Thread-safe. Callbacks run outside the lock, on any thread, and must not block.
 */
public final class MemoryPool {
    /** The largest lease that may always use the reserve, in bytes. */
    public static final int SMALL_BYTES = 64 << 10;

    private static final long CHECK_INTERVAL_MS = 250;

    /**
     * A lease is stalled if it has not transferred a tenth of its size during more than this many checks. Counting
     * checks instead of time keeps a pause of this process from being blamed on its callers.
     */
    static final int STALL_CHECKS = 4;

    private static final int MIN_PROGRESS_DIVISOR = 10;
    private static final long MIN_HEADROOM_BYTES = 8 << 20;

    /**
     * A snapshot for metrics.
     *
     * @param waiting the number of leases that wait now
     * @param evicted the number of leases evicted since the start
     * @param refused the number of failed {@link Lease#tryAcquire} calls since the start
     */
    public record Usage(long capacity, long usedBytes, int waiting, long evicted, long refused) {}

    /** The leases of one owner. It exists while any of them holds or waits for bytes. */
    private static final class Account {
        private final TreeSet<Lease> waiting = new TreeSet<>(
                Comparator.<Lease>comparingLong(lease -> lease.target).thenComparingLong(lease -> lease.ticket));
        private long bytes;
        private int leases;
    }

    private final long capacity;
    private final long headroom;
    private final Executor checks;
    private final Map<Object, Account> accounts = new HashMap<>();
    private final Set<Account> waitingAccounts = new HashSet<>();

    /** The leases that hold or wait for bytes, oldest first. */
    private final Set<Lease> leases = new LinkedHashSet<>();

    /** The leases that wait, in order of arrival. */
    private final Set<Lease> waiting = new LinkedHashSet<>();

    private @Nullable Lease overdraft;
    private long usedBytes;

    /** The bytes of evicted leases that are not released yet. */
    private long evictedBytes;

    private long tickets;
    private long evictions;
    private long refusals;

    /** The number of checks that remain if nobody waits. A check is scheduled whenever this is positive. */
    private int remainingChecks;

    private volatile boolean scarce;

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
        return new Lease(owner, onEviction);
    }

    /** Creates an empty lease for the node's own work. It is never evicted. */
    public Lease lease(Object owner) {
        return new Lease(owner, null);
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

    public synchronized Usage usage() {
        return new Usage(capacity, usedBytes, waiting.size(), evictions, refusals);
    }

    /** The memory of one request, response or frame. It can be used again after its release. Thread-safe. */
    public final class Lease implements AutoCloseable {
        private final Object owner;
        private final AtomicLong transferred = new AtomicLong();
        private final @Nullable Runnable onEviction;
        private @Nullable Account account;
        private volatile long bytes;

        /** The size that this lease waits for; 0 if it does not wait. */
        private long target;

        private long ticket;
        private Runnable onResume = () -> {};
        private int idleChecks;
        private boolean pinned;
        private boolean evicted;

        private Lease(Object owner, @Nullable Runnable onEviction) {
            this.owner = owner;
            this.onEviction = onEviction;
        }

        public long bytes() {
            return bytes;
        }

        /**
         * Grows the lease to at least {@code needed} bytes, or waits. While memory is scarce it grows to {@code total}
         * at once, so that leases which wait for more never hold over half of the capacity.
         *
         * @param total the final size of the request
         * @param onResume runs when the wait ends, because the bytes are granted or the lease is released
         * @return false if the lease waits
         */
        public boolean reserve(long needed, long total, Runnable onResume) {
            if (needed <= bytes) {
                return true;
            }
            List<Runnable> callbacks = new ArrayList<>();
            boolean granted;
            synchronized (MemoryPool.this) {
                if (target > 0) {
                    return false;
                }
                if (waiting.isEmpty() && usedBytes + needed - bytes <= capacity / 2) {
                    setBytes(needed);
                    return true;
                }
                startWaiting(Math.max(needed, total));
                grantWaiting(callbacks);
                granted = target == 0;
                if (!granted) {
                    this.onResume = onResume;
                    startChecks(callbacks);
                }
            }
            callbacks.forEach(Runnable::run);
            return granted;
        }

        /** Adds all {@code more} bytes or none, without waiting. An empty pool grants any amount. */
        public boolean tryAcquire(long more) {
            List<Runnable> callbacks = new ArrayList<>();
            synchronized (MemoryPool.this) {
                if (usedBytes == 0 || fits(bytes + more, waiting.isEmpty())) {
                    setBytes(bytes + more);
                    return true;
                }
                refusals++;
                startChecks(callbacks);
            }
            callbacks.forEach(Runnable::run);
            return false;
        }

        /**
         * Sets the size without waiting, for bytes that are in memory already. Beyond the pool's headroom, the oldest
         * leases of the largest owner are evicted at once.
         */
        public void resize(long size) {
            if (size == bytes) {
                return;
            }
            List<Runnable> callbacks = new ArrayList<>();
            synchronized (MemoryPool.this) {
                if (target > 0) {
                    return;
                }
                setBytes(size);
                grantWaiting(callbacks);
                if (pooledBytes() > capacity) {
                    evictBeyondHeadroom(this, callbacks);
                    startChecks(callbacks);
                }
            }
            callbacks.forEach(Runnable::run);
        }

        /** Reports bytes that were received from the caller or sent to it. */
        public void progress(long transferredBytes) {
            transferred.addAndGet(transferredBytes);
        }

        /** Exempts the lease from eviction, because closing the connection would no longer free its memory. */
        public void pin() {
            synchronized (MemoryPool.this) {
                pinned = true;
            }
        }

        public void unpin() {
            synchronized (MemoryPool.this) {
                pinned = false;
            }
        }

        /** Releases all bytes and ends the wait, if any. Idempotent. */
        public void release() {
            List<Runnable> callbacks = new ArrayList<>();
            synchronized (MemoryPool.this) {
                stopWaiting(callbacks);
                setBytes(0);
                grantWaiting(callbacks);
            }
            callbacks.forEach(Runnable::run);
        }

        @Override
        public void close() {
            release();
        }

        private Account openAccount() {
            if (account == null) {
                account = accounts.computeIfAbsent(owner, first -> new Account());
                account.leases++;
                leases.add(this);
            }
            return account;
        }

        private long ownerBytes() {
            Account known = account == null ? accounts.get(owner) : account;
            return known == null ? 0 : known.bytes;
        }

        private void setBytes(long size) {
            Account open = openAccount();
            long change = size - bytes;
            bytes = size;
            open.bytes += change;
            usedBytes += change;
            evictedBytes += evicted ? change : 0;
            scarce = usedBytes > capacity / 2 || !waiting.isEmpty();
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

        private void startWaiting(long size) {
            target = size;
            ticket = tickets++;
            openAccount().waiting.add(this);
            waitingAccounts.add(openAccount());
            waiting.add(this);
            scarce = true;
        }

        private void stopWaiting(List<Runnable> callbacks) {
            if (target == 0) {
                return;
            }
            Account open = openAccount();
            open.waiting.remove(this);
            if (open.waiting.isEmpty()) {
                waitingAccounts.remove(open);
            }
            waiting.remove(this);
            callbacks.add(onResume);
            onResume = () -> {};
            target = 0;
            idleChecks = 0;
        }

        /** @param isNext whether it is this lease's turn; out of turn only leases that may use the reserve fit */
        private boolean fits(long size, boolean isNext) {
            long more = size - bytes;
            boolean mayUseReserve = size <= SMALL_BYTES || ownerBytes() + more <= capacity / 16;
            return mayUseReserve
                    ? pooledBytes() + more <= capacity
                    : isNext && pooledBytes() + more <= capacity - capacity / 8;
        }

        private boolean isEvictable() {
            return onEviction != null && !pinned && !evicted && bytes > 0;
        }

        /** Counts one check, and returns whether the lease is stalled. */
        private boolean check() {
            if (target > 0 || transferred.get() > bytes / MIN_PROGRESS_DIVISOR) {
                transferred.set(0);
                idleChecks = 0;
            }
            return ++idleChecks > STALL_CHECKS;
        }

        private void evict(List<Runnable> callbacks) {
            evicted = true;
            evictedBytes += bytes;
            evictions++;
            callbacks.add(onEviction == null ? () -> {} : onEviction);
        }
    }

    /** The bytes that count against the capacity. */
    private long pooledBytes() {
        return usedBytes - (overdraft == null ? 0 : overdraft.bytes);
    }

    private void grantWaiting(List<Runnable> callbacks) {
        for (Lease next = nextGrant(); next != null; next = nextGrant()) {
            long size = next.target;
            next.stopWaiting(callbacks);
            next.setBytes(size);
        }
    }

    private @Nullable Lease nextGrant() {
        if (waiting.isEmpty()) {
            return null;
        }
        if (overdraft != null && overdraft.target > 0) {
            return overdraft;
        }
        Lease fairest = null;
        Lease outOfTurn = null;
        for (Account account : waitingAccounts) {
            Lease first = account.waiting.first();
            fairest = fairer(first, fairest);
            outOfTurn = first.fits(first.target, false) ? fairer(first, outOfTurn) : outOfTurn;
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

    private static Lease fairer(Lease one, @Nullable Lease other) {
        if (other == null) {
            return one;
        }
        long difference =
                (one.ownerBytes() + one.target - one.bytes) - (other.ownerBytes() + other.target - other.bytes);
        return difference < 0 || (difference == 0 && one.ticket < other.ticket) ? one : other;
    }

    private void evictBeyondHeadroom(Lease newest, List<Runnable> callbacks) {
        while (pooledBytes() - evictedBytes > capacity + headroom) {
            Lease victim = null;
            for (Lease lease : leases) {
                if (lease != newest
                        && lease.isEvictable()
                        && (victim == null || lease.ownerBytes() > victim.ownerBytes())) {
                    victim = lease;
                }
            }
            if (victim == null) {
                return;
            }
            victim.evict(callbacks);
        }
    }

    /** A refused caller does not wait here, so the checks go on long enough to free memory for its retry. */
    private void startChecks(List<Runnable> callbacks) {
        if (remainingChecks == 0) {
            callbacks.add(() -> checks.execute(this::evictStalled));
        }
        remainingChecks = 2 * STALL_CHECKS;
    }

    /** Stalled leases may keep a quarter of the capacity, so that overload alone does not disconnect slow callers. */
    private void evictStalled() {
        List<Runnable> callbacks = new ArrayList<>();
        synchronized (this) {
            List<Lease> stalled = new ArrayList<>();
            for (Lease lease : leases) {
                if (lease.isEvictable() && lease.check()) {
                    stalled.add(lease);
                }
            }
            stalled.sort(Comparator.comparingLong(Lease::ownerBytes)
                    .thenComparingLong(Lease::bytes)
                    .reversed());
            long stalledBytes = stalled.stream().mapToLong(Lease::bytes).sum();
            for (Lease lease : stalled) {
                if (stalledBytes > capacity / 4 || (lease == overdraft && !waiting.isEmpty())) {
                    stalledBytes -= lease.bytes;
                    lease.evict(callbacks);
                }
            }
            if (!waiting.isEmpty() || --remainingChecks > 0) {
                checks.execute(this::evictStalled);
            }
        }
        callbacks.forEach(Runnable::run);
    }
}
