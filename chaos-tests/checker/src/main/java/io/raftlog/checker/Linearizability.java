package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.REALTIME_INVERSION;
import static io.raftlog.checker.Anomaly.STALE_END_OFFSET;

import io.raftlog.checker.RealTimeSweep.Effect;
import io.raftlog.checker.facts.Facts;
import io.raftlog.checker.facts.Trace;
import io.raftlog.history.MicroOp;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Checks that each partition is linearizable. If operation A completed before operation B began, B must not be ordered
 * before A. A violation is reported as {@code realtime-inversion} for a send, and as {@code stale-end-offset} for an
 * end offset query ({@code end}). No search is needed, because the offsets define the order: an append at offset o has
 * position 2o + 1, and an end offset e has position 2e. Transactional sends are ignored, because their commit
 * determines their order. Runs in O(n log n).
 *
 * <p>A send with an unknown outcome is placed at the offset at which its value was read. It must follow the operations
 * that completed before it began, but does not constrain later operations.
 */
final class Linearizability implements Detector {
    /** Offsets are capped at this value so that computing the position cannot overflow. No real log reaches it. */
    private static final long MAX_OFFSET = Long.MAX_VALUE / 2 - 1;

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<String, List<Effect>> effects = new TreeMap<>();
        facts.operations("send").stream()
                .filter(send -> !send.isFail())
                .forEach(send -> send.writes()
                        .forEach(write -> append(facts, send, write)
                                .ifPresent(offset ->
                                        add(effects, write.key(), send, 2 * Math.min(offset, MAX_OFFSET) + 1))));
        facts.operations("end").stream()
                .filter(Operation::isOk)
                .forEach(end -> end.offsets()
                        .forEach((key, offset) ->
                                offset.ifPresent(value -> add(effects, key, end, 2 * Math.min(value, MAX_OFFSET)))));
        var findings = new ArrayList<Finding>();
        effects.forEach((key, partitionEffects) -> RealTimeSweep.inversions(
                partitionEffects, partitionEffects, (before, after) -> findings.add(finding(key, before, after))));
        return findings.stream();
    }

    /** The offset of a write: the acknowledged offset, or else the highest offset at which its value was read. */
    private static OptionalLong append(Facts facts, Operation send, MicroOp.Write write) {
        if (send.isOk() && write instanceof MicroOp.Sent sent) {
            return OptionalLong.of(sent.offset());
        }
        return facts.trace(write.key(), write.value()).map(Trace::lastOffset).orElse(OptionalLong.empty());
    }

    private static void add(Map<String, List<Effect>> effects, String key, Operation operation, long position) {
        effects.computeIfAbsent(key, k -> new ArrayList<>()).add(new Effect(operation, position));
    }

    private static Finding finding(String key, Effect before, Effect after) {
        boolean isEnd = after.operation().is("end");
        return Finding.of(
                isEnd ? STALE_END_OFFSET : REALTIME_INVERSION,
                key,
                describe(before) + " completed before " + describe(after) + " began",
                before.operation().last(),
                after.operation().last());
    }

    private static String describe(Effect effect) {
        long offset = effect.position() / 2;
        return effect.operation().is("end")
                ? "the query that returned end offset " + offset
                : "the append at " + offset;
    }
}
