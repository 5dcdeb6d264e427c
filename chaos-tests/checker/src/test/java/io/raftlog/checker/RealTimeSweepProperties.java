package io.raftlog.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.checker.RealTimeSweep.Effect;
import io.raftlog.history.Details;
import io.raftlog.history.Event;
import io.raftlog.history.EventPayload;
import io.raftlog.history.EventType;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.statistics.Statistics;

/**
 * Compares the checker's real-time sweep with the definition of linearizability: a search over all orders that respect
 * real time.
 */
class RealTimeSweepProperties {
    /** An append at {@code offset}, or an end offset query that returns {@code offset}. */
    record Call(boolean append, long offset, long begin, long length, boolean returned) {
        Effect effect(int number) {
            String function = append ? "send" : "end";
            Event invoke = event(2L * number, begin, EventType.INVOKE, function);
            Event ok = event(2L * number + 1, begin + length, EventType.OK, function);
            // Only appends may lack a response, because a query without a response would not constrain the order.
            boolean ends = returned || !append;
            return new Effect(new Operation(invoke, ends ? ok : null), append ? 2 * offset + 1 : 2 * offset);
        }

        private static Event event(long index, long time, EventType type, String function) {
            return new Event(index, time, index, type, function, EventPayload.NOTHING, Details.NONE);
        }
    }

    @Property(tries = 3000)
    void anInversionIsFoundIfAndOnlyIfTheHistoryIsNotLinearizable(@ForAll("operations") List<Call> calls) {
        var effects = new ArrayList<Effect>();
        for (Call call : calls) {
            effects.add(call.effect(effects.size()));
        }
        var inversions = new ArrayList<Effect>();

        RealTimeSweep.inversions(effects, effects, (before, after) -> inversions.add(after));

        boolean linearizable = isLinearizable(effects, new ArrayList<>());
        Statistics.collect(linearizable ? "linearizable" : "not");
        assertThat(inversions.isEmpty()).isEqualTo(linearizable);
    }

    /**
     * Tries every order of the operations. In a valid order, appends are sorted by offset, and an end offset is above
     * the offsets of all earlier appends and not above the offset of any later append.
     */
    private static boolean isLinearizable(List<Effect> left, List<Effect> ordered) {
        if (left.isEmpty()) {
            return true;
        }
        for (Effect next : left) {
            boolean mayBeNext =
                    left.stream().noneMatch(other -> other.operation().precedes(next.operation()))
                            && ordered.stream().allMatch(before -> explains(before, next));
            if (mayBeNext) {
                var rest = new ArrayList<>(left);
                rest.remove(next);
                ordered.add(next);
                boolean found = isLinearizable(rest, ordered);
                ordered.remove(ordered.size() - 1);
                if (found) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean explains(Effect before, Effect after) {
        long earlier = before.position() / 2;
        long later = after.position() / 2;
        boolean earlierAppends = before.operation().is("send");
        boolean laterAppends = after.operation().is("send");
        if (earlierAppends) {
            // After an append, end offsets and later appends are above its offset.
            return laterAppends ? later > earlier || before.position() == after.position() : later > earlier;
        }
        // After a query, neither appends nor end offsets are below its result.
        return later >= earlier;
    }

    @Provide
    Arbitrary<List<Call>> operations() {
        Arbitrary<Call> call = Combinators.combine(
                        Arbitraries.of(true, true, false),
                        Arbitraries.longs().between(0, 4),
                        Arbitraries.longs().between(0, 9),
                        Arbitraries.longs().between(0, 5),
                        Arbitraries.of(true, true, true, false))
                .as(Call::new);
        return call.list().ofMinSize(1).ofMaxSize(6);
    }
}
