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
    void aGroupWithAVeryLongIdIsNoLabel() {
        var registry = new SimpleMeterRegistry();
        String longest = "g".repeat(Names.MAX_LENGTH);

        new GroupMeters(new Gauges(registry), registry).update(List.of(report(longest), report(longest + "g")));

        assertThat(registry.getMeters())
                .map(meter -> meter.getId().getTag("group"))
                .containsOnly(longest);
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
