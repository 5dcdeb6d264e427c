package io.raftlog.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.TopicLag;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupMetersTest {
    @Test
    void veryLongGroupIdsAreShortenedToDistinctLabels() {
        var registry = new SimpleMeterRegistry();
        String longest = "g".repeat(Names.MAX_LENGTH);

        new GroupMeters(new Gauges(registry), registry)
                .update(List.of(report(longest, 0), report(longest + "a", 0), report(longest + "b", 0)));

        assertThat(registry.getMeters().stream()
                        .map(meter -> meter.getId().getTag("group"))
                        .distinct())
                .hasSize(3)
                .contains(longest)
                .allSatisfy(label -> assertThat(label).hasSizeLessThanOrEqualTo(Names.MAX_LENGTH));
    }

    @Test
    void onlyTheGroupsThatRebalancedLastHaveCounters() {
        var registry = new SimpleMeterRegistry();

        new GroupMeters(new Gauges(registry), registry)
                .update(IntStream.rangeClosed(0, 1_000)
                        .mapToObj(i -> report("g" + i, i))
                        .toList());

        assertThat(registry.find("raftlog.group.rebalances").counters())
                .extracting(counter -> counter.getId().getTag("group"))
                .hasSize(1_000)
                .doesNotContain("g0");
    }

    private static GroupReport report(String groupId, long rebalancedAtMs) {
        return GroupReport.of(
                GroupLag.newBuilder()
                        .setGroupId(groupId)
                        .addTopics(TopicLag.newBuilder().setTopic("t"))
                        .build(),
                List.of(Rebalance.newBuilder().setAtMs(rebalancedAtMs).build()));
    }
}
