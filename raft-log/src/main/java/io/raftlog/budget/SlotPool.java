package io.raftlog.budget;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections of a port, or the calls on them. At the limit, a newcomer is admitted and another slot is
 * evicted. The victim is chosen by these criteria, in order:
 *
 * <ol>
 *   <li>It has never completed a request, although it had time to.
 *   <li>Its owner has the most slots. The owner is the user that has logged in, or else the address.
 *   <li>It has no request in progress.
 *   <li>It has been inactive for the longest time.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class SlotPool {
    private static final Logger LOG = LoggerFactory.getLogger(SlotPool.class);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The grace period in which a new slot may wait for its first request without counting as idle. The period ends
     * early if an eighth of the pool fills with newer slots that are also unused.
     */
    private static final long FIRST_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The common owner, in the memory pool, of all connections that have never completed a request. Together they get
     * only one owner's fair share of memory.
     */
    private static final Object NEVER_USED = new Object();

    /** A snapshot for metrics. {@code evicted} and {@code refused} are totals since the start. */
    public record Usage(int limit, int open, long evicted, long refused) {}

    /** A user as the owner of slots and leases. */
    private record User(String principal) {}

    /** The number of slots of one address or owner. */
    private static final class Count {
        private int slots;
    }

    private final String name;
    private final int limitPerAddress;
    private final LongSupplier nanoTime;
    private final Set<Slot> slots = new LinkedHashSet<>();
    private final Map<Object, Count> byAddress = new HashMap<>();
    private final Map<Object, Count> byOwner = new HashMap<>();
    private volatile int limit;
    private long admissions;
    private long evictions;
    private long refusals;
    private int closing;
    private long warnedAtNanos;

    /** @param name a plural noun that describes the slots in log messages */
    public SlotPool(String name, int limit, int limitPerAddress, LongSupplier nanoTime) {
        this.name = name;
        this.limit = limit;
        this.limitPerAddress = limitPerAddress;
        this.nanoTime = nanoTime;
        this.warnedAtNanos = nanoTime.getAsLong() - WARNING_INTERVAL_NANOS;
    }

    /** One admitted connection or call. Thread-safe. */
    public final class Slot {
        private final InetAddress address;
        private final Count ofAddress;
        private final Runnable onEviction;
        private final long admission = ++admissions;
        private volatile long activeAtNanos = nanoTime.getAsLong();
        private volatile boolean used;
        private volatile boolean busy;
        private volatile Object owner;
        private Count ofOwner;
        private boolean evicted;

        private Slot(InetAddress address, Runnable onEviction) {
            this.address = address;
            this.ofAddress = increment(byAddress, address);
            this.owner = address;
            this.ofOwner = increment(byOwner, address);
            this.onEviction = onEviction;
        }

        public InetAddress address() {
            return address;
        }

        /**
         * The owner of this connection's leases in a {@link MemoryPool}. Once the connection has completed a request,
         * the owner is its user or else its address. All connections that have not completed one share a single owner, so a flood of
         * unused connections gets only one fair share, even from many addresses.
         */
        public Object owner() {
            return used ? owner : NEVER_USED;
        }

        /** Like {@link #owner}, but also before the first request is complete. */
        public Object userOrAddress() {
            return owner;
        }

        /**
         * Counts the slot for a user instead of for its address. A user gets one share from any number of addresses,
         * and the users behind one proxy get a share each.
         */
        public void assignTo(String principal) {
            if (owner instanceof User known && known.principal().equals(principal)) {
                return;
            }
            synchronized (SlotPool.this) {
                if (slots.contains(this)) {
                    decrement(byOwner, owner, ofOwner);
                    owner = new User(principal);
                    ofOwner = increment(byOwner, owner);
                }
            }
        }

        /** Records that a complete request has arrived, or has been answered. */
        public void markActive(boolean hasRequestInProgress) {
            activeAtNanos = nanoTime.getAsLong();
            busy = hasRequestInProgress;
            used = true;
        }

        /** Frees the slot. Idempotent. */
        public void release() {
            synchronized (SlotPool.this) {
                remove();
                closing -= evicted ? 1 : 0;
                evicted = false;
            }
        }

        private void remove() {
            if (slots.remove(this)) {
                decrement(byAddress, address, ofAddress);
                decrement(byOwner, owner, ofOwner);
            }
        }

        /**
         * Whether the slot is idle. A slot that has not been used yet counts as busy at first, so that its connection
         * has time to send a request. It becomes idle when newer unused slots fill an eighth of the pool. It also
         * becomes idle when it is a second old and that many slots, used or not, have been admitted after it.
         *
         * @param newerUnused the number of unused slots that were admitted after this one
         */
        private boolean isIdle(int newerUnused, long nowNanos) {
            if (used) {
                return !busy;
            }
            return newerUnused >= limit / 8
                    || (admissions - admission >= limit / 8 && nowNanos - activeAtNanos >= FIRST_REQUEST_NANOS);
        }

        private boolean goesBefore(boolean idle, Slot other, boolean otherIsIdle) {
            boolean unused = !used && idle;
            if (unused != (!other.used && otherIsIdle)) {
                return unused;
            }
            if (ofOwner.slots != other.ofOwner.slots) {
                return ofOwner.slots > other.ofOwner.slots;
            }
            return idle != otherIsIdle ? idle : activeAtNanos - other.activeAtNanos < 0;
        }
    }

    /**
     * Admits a connection or a call, and evicts another if necessary.
     *
     * @param onEviction must lead to the slot's release, and must not block; runs on the thread of a later admission
     * @return empty if the address is at its own limit and all its slots are busy
     */
    public Optional<Slot> admit(InetAddress address, Runnable onEviction) {
        Slot victim = null;
        Slot admitted = null;
        boolean warn = false;
        synchronized (this) {
            Count known = byAddress.get(address);
            boolean addressIsFull = known != null && known.slots >= limitPerAddress;
            if (addressIsFull || slots.size() >= limit) {
                victim = victim(addressIsFull ? known : null);
                warn = isWarningDue();
            }
            if (victim != null) {
                victim.remove();
                victim.evicted = true;
                closing++;
                evictions++;
            }
            if (addressIsFull && victim == null) {
                refusals++;
            } else {
                admitted = new Slot(address, onEviction);
                slots.add(admitted);
            }
        }
        if (victim != null) {
            victim.onEviction.run();
        }
        if (warn) {
            warn(victim == null ? address : victim.address);
        }
        return Optional.ofNullable(admitted);
    }

    private static Count increment(Map<Object, Count> counts, Object key) {
        Count count = counts.computeIfAbsent(key, first -> new Count());
        count.slots++;
        return count;
    }

    private static void decrement(Map<Object, Count> counts, Object key, Count count) {
        if (--count.slots == 0) {
            counts.remove(key);
        }
    }

    /** @param only if not null, the slot to evict is chosen only among this address's slots that are not busy */
    private @Nullable Slot victim(@Nullable Count only) {
        long nowNanos = nanoTime.getAsLong();
        int newerUnused = (int) slots.stream().filter(slot -> !slot.used).count();
        Slot victim = null;
        boolean victimIsIdle = false;
        for (Slot slot : slots) {
            newerUnused -= slot.used ? 0 : 1;
            boolean idle = slot.isIdle(newerUnused, nowNanos);
            if ((only == null || (slot.ofAddress == only && !slot.busy))
                    && (victim == null || slot.goesBefore(idle, victim, victimIsIdle))) {
                victim = slot;
                victimIsIdle = idle;
            }
        }
        return victim;
    }

    private boolean isWarningDue() {
        boolean due = nanoTime.getAsLong() - warnedAtNanos >= WARNING_INTERVAL_NANOS;
        warnedAtNanos = due ? nanoTime.getAsLong() : warnedAtNanos;
        return due;
    }

    private void warn(InetAddress loser) {
        Usage usage = usage();
        LOG.warn(
                "{} are at a limit, so one from {} is closed: {} of {} are open, {} were closed so far. The limit follows"
                        + " the heap and the limit of open files; see also max.connections and max.connections.per.ip",
                name,
                loser.getHostAddress(),
                usage.open(),
                limit,
                usage.evicted() + usage.refused());
    }

    /** The number of evicted slots that are not released yet, and still hold a file descriptor. */
    public synchronized int closing() {
        return closing;
    }

    public int limit() {
        return limit;
    }

    /** Raises the limit, unless it is already as high. */
    synchronized void raiseLimit(int to) {
        limit = Math.max(limit, to);
    }

    public synchronized Usage usage() {
        return new Usage(limit, slots.size(), evictions, refusals);
    }
}
