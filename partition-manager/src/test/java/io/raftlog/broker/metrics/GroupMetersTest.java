package io.raftlog.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.PartitionLag;
import io.raftlog.protocol.v1.Rebalance;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupMetersTest {
    @Test
    void veryLongGroupIdsAreShortenedToDistinctLabels() {
        var registry = new SimpleMeterRegistry();
        String longest = "g".repeat(Names.MAX_LENGTH);

        new GroupMeters(new Gauges(registry), registry)
                .update(List.of(report(longest), report(longest + "a"), report(longest + "b")));

        assertThat(registry.getMeters().stream()
                        .map(meter -> meter.getId().getTag("group"))
                        .distinct())
                .hasSize(3)
                .contains(longest)
                .allSatisfy(label -> assertThat(label).hasSizeLessThanOrEqualTo(Names.MAX_LENGTH));
    }

    private static GroupReport report(String groupId) {
        return new GroupReport(
                GroupLag.newBuilder()
                        .setGroupId(groupId)
                        .addPartitions(PartitionLag.newBuilder().setTopic("t"))
                        .build(),
                List.of(Rebalance.getDefaultInstance()));
    }
}
