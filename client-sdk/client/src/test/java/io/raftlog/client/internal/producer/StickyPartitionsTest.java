package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StickyPartitionsTest {
    private static final UUID ID = PartitionId.toTopicId(UUID.randomUUID());

    private final StickyPartitions sticky = new StickyPartitions();

    @Test
    void consecutiveRecordsStickToOnePartition() {
        CachedTopic topic = topic(4);
        int first = sticky.partition(topic, 0);

        sticky.mayLeave(topic, first, StickyPartitions.MAX_STICKY_NANOS - 1);
        assertThat(sticky.partition(topic, 0)).isEqualTo(first);
        sticky.mayLeave(topic, first, StickyPartitions.MAX_STICKY_NANOS);
        assertThat(sticky.partition(topic, 0)).isNotEqualTo(first);
    }

    @Test
    void leavingSwitchesThePartitionImmediately() {
        CachedTopic topic = topic(2);
        int first = sticky.partition(topic, 0);

        sticky.leave(topic, first, 1);
        assertThat(sticky.partition(topic, 1)).isNotEqualTo(first);
        sticky.leave(topic, first, 2);
        assertThat(sticky.partition(topic, 2)).isNotEqualTo(first);
    }

    @Test
    void aFullBatchSwitchesThePartitionUnlessThereIsABacklog() {
        CachedTopic topic = topic(4);
        int first = sticky.partition(topic, 0);

        sticky.filledBatch(topic, first, true, 1);
        assertThat(sticky.partition(topic, 1)).isEqualTo(first);
        sticky.filledBatch(topic, first, false, 2);
        assertThat(sticky.partition(topic, 2)).isNotEqualTo(first);
    }

    @Test
    void addedPartitionsAreUsedToo() {
        sticky.partition(topic(1), 0);
        Set<Integer> chosen = new HashSet<>();

        for (int i = 0; i < 1_000; i++) {
            int partition = sticky.partition(topic(4), i);
            chosen.add(partition);
            sticky.leave(topic(4), partition, i);
        }

        assertThat(chosen).containsExactly(0, 1, 2, 3);
    }

    static CachedTopic topic(int partitions) {
        TopicInfo.Builder info = TopicInfo.newBuilder();
        for (int partition = 0; partition < partitions; partition++) {
            info.addPartitions(PartitionInfo.newBuilder().setPartition(partition));
        }
        return new CachedTopic(ID, info.build());
    }
}
