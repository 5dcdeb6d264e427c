package io.raftlog.tools.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class FlowProperties {
    private static final long MILLIS = 1_000_000;

    private final Lane lane = new Lane(7);
    private final Flow flow = new Flow(lane);

    @Property
    void delayedBytesArriveInOrderAndNotEarly(
            @ForAll @Size(max = 40) List<@IntRange(max = 50) Integer> pauses,
            @ForAll @IntRange(max = 100) int delay,
            @ForAll @IntRange(max = 100) int jitter) {
        lane.set(LinkCondition.slow(Duration.ofMillis(delay), Duration.ofMillis(jitter)));
        long now = 0;
        List<Long> sent = new ArrayList<>();
        for (int pause : pauses) {
            now += pause * MILLIS;
            flow.enqueue(bytes(sent.size()), now);
            sent.add(now);
        }

        List<Integer> received = new ArrayList<>();
        while (received.size() < sent.size()) {
            long due = flow.nextDueNanos();
            assertThat(flow.due(due - 1)).isNull();
            received.add(take(due));
            long late = due - sent.get(received.size() - 1);
            assertThat(late).isGreaterThanOrEqualTo(delay * MILLIS);
        }

        assertThat(received).isEqualTo(range(sent.size()));
        assertThat(flow.nextDueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Property
    void theBufferIsBounded(@ForAll @IntRange(min = 1, max = 65_536) int chunk) {
        lane.set(LinkCondition.HELD);
        int held = 0;
        while (flow.hasCapacity()) {
            flow.enqueue(ByteBuffer.allocate(chunk), 0);
            held += chunk;
        }

        assertThat(held).isLessThan(Flow.MAX_BYTES + chunk);
    }

    @Example
    void heldBytesArriveBeforeTheEndOfStream() {
        lane.set(LinkCondition.HELD);
        flow.enqueue(bytes(1), 0);
        flow.ended(Flow.End.FINISHED, 0);

        assertThat(flow.due(10)).isNull();
        assertThat(flow.takeEnd(10)).isNull();

        lane.set(LinkCondition.NORMAL);
        flow.applyCondition();

        assertThat(flow.mustReset()).isFalse();
        assertThat(flow.takeEnd(20))
                .as("the end of stream must not overtake the bytes")
                .isNull();
        assertThat(take(20)).isEqualTo(1);
        assertThat(flow.takeEnd(20)).isEqualTo(Flow.End.FINISHED);
        assertThat(flow.isFinished()).isTrue();
    }

    @Example
    void aConnectionThatLostBytesBreaksWhenTheLaneOpensAndNotBefore() {
        lane.set(LinkCondition.DROPPED);
        flow.enqueue(bytes(1), 0);
        flow.applyCondition();

        assertThat(flow.due(10)).isNull();
        assertThat(flow.mustReset()).isFalse();

        lane.set(LinkCondition.NORMAL);

        assertThat(flow.mustReset()).isTrue();
    }

    @Example
    void anIdleConnectionSurvivesALossyPeriod() {
        lane.set(LinkCondition.DROPPED);
        flow.applyCondition();
        lane.set(LinkCondition.NORMAL);
        flow.enqueue(bytes(3), 0);

        assertThat(flow.mustReset()).isFalse();
        assertThat(take(0)).isEqualTo(3);
    }

    @Example
    void affectedBytesAreCounted() {
        flow.enqueue(bytes(1), 0);
        assertThat(lane.affectedBytes()).isZero();

        lane.set(LinkCondition.slow(Duration.ofMillis(1), Duration.ZERO));
        flow.enqueue(bytes(2), 0);

        assertThat(lane.affectedBytes()).isEqualTo(1);
    }

    private int take(long now) {
        ByteBuffer due = Objects.requireNonNull(flow.due(now), "nothing is due");
        int taken = due.get();
        flow.delivered(1);
        return taken;
    }

    private static ByteBuffer bytes(int value) {
        return ByteBuffer.wrap(new byte[] {(byte) value});
    }

    private static List<Integer> range(int end) {
        List<Integer> range = new ArrayList<>();
        for (int i = 0; i < end; i++) {
            range.add(i);
        }
        return range;
    }
}
