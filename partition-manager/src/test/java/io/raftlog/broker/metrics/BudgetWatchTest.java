package io.raftlog.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BudgetWatchTest {
    private static final long LIMIT = 1_000;

    private final BudgetWatch watch = new BudgetWatch(1);

    @ParameterizedTest
    @ValueSource(longs = {0, 100, 300})
    void theLargestOwnerIsNamedWhileItStillHasRoom(long others) {
        var held = new AtomicLong();
        watch.add(() -> BudgetPressure.of(
                "offsets", LIMIT, others + held.get(), Map.of("User:ci", held.get(), "User:shop", others), ""));

        while (watch.notices().isEmpty() && held.incrementAndGet() < LIMIT) {
            watch.sample();
        }

        assertThat(UserShare.room(LIMIT, others + held.get(), held.get())).isBetween(LIMIT / 10, LIMIT / 5);
        assertThat(watch.notices().get(0).message()).contains("offsets", "User:ci holds most");
        var registry = new SimpleMeterRegistry();
        watch.export(new Gauges(registry));
        assertThat(registry.get("raftlog.budget.pressure")
                        .tag("holder", "User:ci")
                        .gauge()
                        .value())
                .isGreaterThan(0.8);

        held.set(0);
        watch.sample();
        assertThat(watch.notices()).isEmpty();
    }

    @Test
    void aNodeWarnsBeforeItRefusesReplicas() {
        var state = new MetadataState();
        var address = new NodeAddress("localhost", 1);
        state.apply(Commands.registerNode(new RegisteredNode(1, new UUID(0, 1), address, address, 10, "", ""), 1));
        watch.addMetadata(state::image);
        watch.sample();
        assertThat(watch.notices()).isEmpty();

        state.apply(Commands.createTopic(new UUID(1, 0), "orders", 9, 1, Map.of(), 0, List.of()));
        watch.sample();

        assertThat(watch.notices())
                .singleElement()
                .satisfies(notice -> assertThat(notice.message()).contains("90%", "replicas"));
    }

    @Test
    void aUserThatLeaksConnectionsIsNamedBeforeAnyIsEvicted() {
        var slots = new SlotPool("connections", 10, Integer.MAX_VALUE, () -> 0);
        watch.add(HeapShare.KAFKA_CONNECTIONS, slots);
        for (int i = 0; i < 9; i++) {
            slots.admit(InetAddress.getLoopbackAddress(), () -> {})
                    .orElseThrow()
                    .assignTo(i < 2 ? "User:shop" : "User:leak");
        }

        watch.sample();

        assertThat(watch.notices())
                .singleElement()
                .satisfies(notice -> assertThat(notice.message()).contains("90%", "User:leak"));
    }
}
