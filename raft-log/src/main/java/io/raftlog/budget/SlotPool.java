package io.raftlog.budget;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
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
 * <p>Ranking the slots takes linear time, so one ranking selects several victims for the admissions that follow it.
 * Otherwise a full port would accept too slowly to empty its backlog during a flood. The criteria therefore hold as of
 * a ranking that is at most a second old, and the size of an owner holds to within a 64th. A slot that has been active
 * since the ranking is spared.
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

    /** For each this many slots, one evicted connection may still be open; see {@link #maxClosing}. */
    static final int SLOTS_PER_CLOSING = 32;

    /** A ranking selects one victim for each this many slots, and at least one. */
    static final int SLOTS_PER_VICTIM = 64;

    /** The age at which a ranking is discarded, because other slots may have become idle by then. */
    private static final long RANKING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The common owner, in the memory pool, of all connections that have never completed a request. Together they get
     * only one owner's fair share of memory.
     */
    private static final Object NEVER_USED = new Object();

    /** A snapshot for metrics. {@code evicted} and {@code refused} are totals since the start. */
    public record Usage(int limit, int open, long evicted, long refused) {}

    /** A user as the owner of slots and leases. */
    private record User(String principal) {}

    /** The number of slots of one owner. */
    private static final class Count {
        private int slots;
    }

    /** The state of a slot at the time of a ranking. The least candidate is evicted first. */
    private record Candidate(Slot slot, boolean unused, int ownerSlots, boolean idle, long activeAtNanos)
            implements Comparable<Candidate> {
        /**
         * Whether the rank still holds: the slot has not been active, its owner has not shrunk, and no other owner has
         * outgrown it. Large owners get some slack, because a flood changes their sizes with each admission.
         */
        boolean isCurrent(int peakOwnerSlots) {
            int slack = ownerSlots / SLOTS_PER_VICTIM;
            return slot.activeAtNanos == activeAtNanos
                    && (unused || (slot.ofOwner.slots >= ownerSlots - slack && peakOwnerSlots <= ownerSlots + slack));
        }

        @Override
        public int compareTo(Candidate other) {
            if (unused != other.unused) {
                return unused ? -1 : 1;
            }
            if (ownerSlots != other.ownerSlots) {
                return Integer.compare(other.ownerSlots, ownerSlots);
            }
            if (idle != other.idle) {
                return idle ? -1 : 1;
            }
            return Long.signum(
                    activeAtNanos != other.activeAtNanos
                            ? activeAtNanos - other.activeAtNanos
                            : slot.admission - other.slot.admission);
        }
    }

    /** The slots that share a limit: all slots of the pool, or those of one address. */
    private static final class Scope {
        /** In the order of admission. */
        private final Set<Slot> slots = new LinkedHashSet<>();
        /** The remaining victims of the last ranking, in the order of eviction. */
        private final Map<Slot, Candidate> victims = new LinkedHashMap<>();

        private long rankedAtNanos;
        /** The largest size, since the last ranking, of an owner that has grown or whose victim was skipped. */
        private int peakOwnerSlots;

        boolean remove(Slot slot) {
            victims.remove(slot);
            return slots.remove(slot);
        }

        @Nullable
        Slot victim(boolean spareBusy, long nowNanos) {
            if (nowNanos - rankedAtNanos < RANKING_NANOS) {
                for (Iterator<Candidate> ranked = victims.values().iterator(); ranked.hasNext(); ) {
                    Candidate next = ranked.next();
                    if (next.isCurrent(peakOwnerSlots)) {
                        return next.slot();
                    }
                    // The owner of a skipped slot may still be larger than those of the remaining victims.
                    peakOwnerSlots = Math.max(peakOwnerSlots, next.slot().ofOwner.slots);
                    ranked.remove();
                }
            }
            rank(spareBusy, nowNanos);
            return victims.keySet().stream().findFirst().orElse(null);
        }

        private void rank(boolean spareBusy, long nowNanos) {
            int newerUnused = (int) slots.stream().filter(slot -> !slot.used).count();
            List<Candidate> candidates = new ArrayList<>(slots.size());
            for (Slot slot : slots) {
                long activeAtNanos = slot.activeAtNanos;
                newerUnused -= slot.used ? 0 : 1;
                boolean idle = slot.isIdle(newerUnused, nowNanos);
                if (!spareBusy || !slot.busy) {
                    candidates.add(new Candidate(slot, !slot.used && idle, slot.ofOwner.slots, idle, activeAtNanos));
                }
            }
            var heap = new PriorityQueue<>(candidates);
            victims.clear();
            while (!heap.isEmpty() && victims.size() < Math.max(1, slots.size() / SLOTS_PER_VICTIM)) {
                Candidate next = heap.remove();
                victims.put(next.slot(), next);
            }
            rankedAtNanos = nowNanos;
            peakOwnerSlots = 0;
        }
    }

    private final String name;
    private final int limitPerAddress;
    private final LongSupplier nanoTime;
    private final Scope all = new Scope();
    private final Map<InetAddress, Scope> byAddress = new HashMap<>();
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
        private final Scope ofAddress;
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
            this.ofAddress = byAddress.computeIfAbsent(address, first -> new Scope());
            this.owner = address;
            this.ofOwner = increment(address, ofAddress);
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
                if (all.slots.contains(this)) {
                    decrement(owner, ofOwner);
                    owner = new User(principal);
                    ofOwner = increment(owner, ofAddress);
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
            if (all.remove(this)) {
                ofAddress.remove(this);
                if (ofAddress.slots.isEmpty()) {
                    byAddress.remove(address);
                }
                decrement(owner, ofOwner);
            }
        }

        /**
         * Whether the slot is idle. A slot that has not been used yet counts as busy at first, so that its connection
         * has time to send a request. It becomes idle when newer unused slots fill an eighth of the pool. It also
         * becomes idle when it is a second old and that many slots, used or not, have been admitted after it.
         *
         * @param newerUnused the number of unused slots in the scope that were admitted after this one
         */
        private boolean isIdle(int newerUnused, long nowNanos) {
            if (used) {
                return !busy;
            }
            return newerUnused >= limit / 8
                    || (admissions - admission >= limit / 8 && nowNanos - activeAtNanos >= FIRST_REQUEST_NANOS);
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
            Scope known = byAddress.get(address);
            Scope scope = known != null && known.slots.size() >= limitPerAddress ? known : all;
            boolean addressIsFull = scope != all;
            if (addressIsFull || all.slots.size() >= limit) {
                victim = scope.victim(addressIsFull, nanoTime.getAsLong());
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
                all.slots.add(admitted);
                admitted.ofAddress.slots.add(admitted);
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

    private Count increment(Object owner, Scope ofAddress) {
        Count count = byOwner.computeIfAbsent(owner, first -> new Count());
        count.slots++;
        all.peakOwnerSlots = Math.max(all.peakOwnerSlots, count.slots);
        ofAddress.peakOwnerSlots = Math.max(ofAddress.peakOwnerSlots, count.slots);
        return count;
    }

    private void decrement(Object owner, Count count) {
        if (--count.slots == 0) {
            byOwner.remove(owner);
        }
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

    /** How many evicted connections may still be open. {@link NodeBudgets} reserves file descriptors for them. */
    public int maxClosing() {
        return limit / SLOTS_PER_CLOSING;
    }

    public int limit() {
        return limit;
    }

    /** Raises the limit, unless it is already as high. */
    synchronized void raiseLimit(int to) {
        limit = Math.max(limit, to);
    }

    /** The principal or the address that has the most slots; empty if none is open. */
    public synchronized String largestOwner() {
        return byOwner.entrySet().stream()
                .max(Comparator.comparingInt(owner -> owner.getValue().slots))
                .map(Map.Entry::getKey)
                .map(owner -> owner instanceof User user ? user.principal() : ((InetAddress) owner).getHostAddress())
                .orElse("");
    }

    public synchronized Usage usage() {
        return new Usage(limit, all.slots.size(), evictions, refusals);
    }
}
