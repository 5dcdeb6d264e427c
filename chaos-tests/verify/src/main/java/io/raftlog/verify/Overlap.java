package io.raftlog.verify;

import static io.raftlog.fault.FaultKind.BIT_ROT;
import static io.raftlog.fault.FaultKind.CUT;
import static io.raftlog.fault.FaultKind.DISK_FULL;
import static io.raftlog.fault.FaultKind.FLAP;
import static io.raftlog.fault.FaultKind.FSYNC;
import static io.raftlog.fault.FaultKind.HALF_CLOSE;
import static io.raftlog.fault.FaultKind.KILL;
import static io.raftlog.fault.FaultKind.MOVE;
import static io.raftlog.fault.FaultKind.ONE_WAY;
import static io.raftlog.fault.FaultKind.PAUSE;
import static io.raftlog.fault.FaultKind.POWER;
import static io.raftlog.fault.FaultKind.RESET;
import static io.raftlog.fault.FaultKind.RESTART;
import static io.raftlog.fault.FaultKind.SLOW;
import static io.raftlog.fault.FaultKind.SLOW_DISK;
import static io.raftlog.fault.FaultKind.STARVE;
import static io.raftlog.fault.FaultKind.TRUNCATE;
import static io.raftlog.fault.FaultKind.UNPLUG;
import static io.raftlog.fault.FaultKind.WIPE;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/**
 * A second fault that overlaps another one. At most one node loses data.
 *
 * <p>Immutable.
 *
 * @param after the time from the start of the first fault to the start of the second
 * @param longer the delay between healing one of the two faults and healing the other
 * @param outlasts whether the second fault is healed last, if {@link #endsLast} allows a choice
 * @param seed the seed for all other random decisions
 */
public record Overlap(FaultKind kind, Duration after, Duration longer, boolean outlasts, long seed, Scope scope) {

    /** The nodes that the second fault affects. */
    public enum Scope {
        /** The node of the first fault, so that a majority stays healthy. */
        SAME_NODE,
        /** Another node, while the first one lags, is down or is being rebuilt. */
        OTHER_NODE,
        /** Like {@link #OTHER_NODE}, but a third node is killed just before, and returns last with the only intact copy. */
        LAST_COPY
    }

    /** Faults that separate a node from the majority. */
    private static final Set<FaultKind> ISOLATING = EnumSet.of(CUT, ONE_WAY, FLAP, UNPLUG);
    /** Faults that may stop the node's process. Healing them restarts the node and waits until it is ready. */
    private static final Set<FaultKind> STOPPING = EnumSet.of(KILL, BIT_ROT, TRUNCATE, WIPE, DISK_FULL, POWER);

    public Overlap {
        if (after.isNegative() || longer.isNegative()) {
            throw new IllegalArgumentException("the counts and durations of a fault must not be negative");
        }
    }

    public Overlap(FaultKind kind, Duration after, Duration longer, boolean outlasts, long seed) {
        this(kind, after, longer, outlasts, seed, Scope.SAME_NODE);
    }

    /** The kinds of fault that may hit another node during {@code first}. */
    static Set<FaultKind> possibleBeside(FaultKind first) {
        if (first == KILL || first == PAUSE || first == CUT || first == POWER) {
            return EnumSet.of(KILL, BIT_ROT, TRUNCATE, WIPE, FaultKind.ROLLBACK, DISK_FULL, POWER);
        }
        return first == WIPE ? EnumSet.of(KILL, DISK_FULL, POWER) : Set.of();
    }

    /**
     * The kinds of fault that may overlap {@code first}. Two faults never set the state of the same links, because a
     * link has only one state. A fault that needs a running process never follows one that stops the process.
     */
    static Set<FaultKind> possibleWith(FaultKind first) {
        Set<FaultKind> possible = EnumSet.noneOf(FaultKind.class);
        if (first == PAUSE) {
            possible.addAll(ISOLATING);
            possible.addAll(STOPPING);
            possible.addAll(EnumSet.of(SLOW, RESET, HALF_CLOSE));
        } else if (STOPPING.contains(first)) {
            possible.addAll(ISOLATING);
            possible.add(SLOW);
        } else if (ISOLATING.contains(first)) {
            possible.addAll(STOPPING);
            possible.addAll(EnumSet.of(PAUSE, SLOW_DISK));
        } else if (first == SLOW) {
            possible.addAll(STOPPING);
            possible.addAll(EnumSet.of(PAUSE, RESTART, RESET, HALF_CLOSE, FSYNC, SLOW_DISK));
        } else if (first == MOVE) {
            possible.addAll(ISOLATING);
            possible.addAll(STOPPING);
            possible.addAll(EnumSet.of(PAUSE, RESTART, SLOW, RESET, HALF_CLOSE, FSYNC, SLOW_DISK));
        } else if (first == STARVE) {
            possible.addAll(EnumSet.of(SLOW, RESET));
        } else if (first == SLOW_DISK) {
            possible.addAll(ISOLATING);
            possible.add(SLOW);
        }
        return possible;
    }

    /**
     * Whether this second fault is healed after the first. A fault that stops the node always ends after a fault that
     * isolates it, because the restart waits until the node is ready, and an isolated node never becomes ready.
     */
    boolean endsLast(FaultKind first) {
        if (STOPPING.contains(first) && ISOLATING.contains(kind)) {
            return false;
        }
        return outlasts || (ISOLATING.contains(first) && STOPPING.contains(kind));
    }
}
