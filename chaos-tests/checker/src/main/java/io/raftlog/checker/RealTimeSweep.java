package io.raftlog.checker;

import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds each operation whose position is lower than that of an operation which completed before it began.
 *
 * <p>Positions are a total preorder, and real time is an interval order. A cycle in their union must contain a
 * real-time edge X → Y with position(X) above position(Y); without one, there is an order of all operations that agrees
 * with both. So it is enough to check pairs, and of all operations that completed before Y began, only the one with the
 * highest position. Sorting takes O(n log n).
 */
final class RealTimeSweep {
    /** An operation, and the position of its effect. */
    record Effect(Operation operation, long position) {}

    private RealTimeSweep() {}

    /**
     * Reports each effect in {@code later} that is positioned below an effect in {@code earlier} which completed before
     * it began. The listener receives the highest such earlier effect, and the later one. An operation that ends at the
     * same time as another begins is concurrent with it. An operation that never ended, or has an unknown outcome,
     * precedes no other.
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
