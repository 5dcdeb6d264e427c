package io.raftlog.checker;

import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds violations of real-time order: X completed before Y began, but Y has a lower position than X.
 *
 * <p>Checking pairs is enough. Positions form a total preorder, and real time forms an interval order. Any longer cycle
 * through these two orders therefore contains a violating pair X, Y. Without such a pair, the operations have a
 * sequence that respects both orders. For each Y, it is enough to check the X with the highest position. Sorting takes
 * O(n log n).
 */
final class RealTimeSweep {
    /**
     * An operation, and the position at which it took effect in the order that is checked, such as the order of the
     * log.
     */
    record Effect(Operation operation, long position) {}

    private RealTimeSweep() {}

    /**
     * Reports each effect in {@code later} whose position is too low: an effect in {@code earlier} precedes it in real
     * time, but has a higher position. The listener receives the preceding effect with the highest position, and the
     * later effect. Two operations are concurrent if one ends exactly when the other begins. An operation that never
     * ended, or has an unknown outcome, precedes no other.
     */
    static void inversions(List<Effect> earlier, List<Effect> later, BiConsumer<Effect, Effect> listener) {
        var ends = new ArrayList<>(earlier);
        ends.sort(Comparator.comparingLong(effect -> effect.operation().end()));
        var begins = new ArrayList<>(later);
        begins.sort(Comparator.comparingLong(effect -> effect.operation().begin()));
        @Nullable Effect highest = null;
        int completed = 0;
        for (Effect effect : begins) {
            while (completed < ends.size() && ends.get(completed).operation().precedes(effect.operation())) {
                Effect next = ends.get(completed++);
                highest = highest == null || next.position() > highest.position() ? next : highest;
            }
            if (highest != null && highest.position() > effect.position()) {
                listener.accept(highest, effect);
            }
        }
    }
}
