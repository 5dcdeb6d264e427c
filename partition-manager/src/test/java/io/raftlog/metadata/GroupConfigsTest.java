package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupConfigsTest {
    private final MetadataState state = new MetadataState();

    @Test
    void aSnapshotHasTheSettingsOfGroups() {
        state.apply(Commands.alterGroupConfigs("shop:orders", Map.of("a", "1", "b", "2"), Set.of(), 1));
        state.apply(Commands.alterGroupConfigs("shop:orders", Map.of("c", "3"), Set.of("a"), 1));
        var snapshot =
                new MetadataSnapshot(new EntryPosition(1, 2), state.image(), GroupLogImage.EMPTY, List.of(), Map.of());

        MetadataImage read = MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot))
                .image();

        assertThat(read.groupConfigs().of("shop:orders")).isEqualTo(Map.of("b", "2", "c", "3"));
    }

    @Test
    void aGroupWithoutSettingsDoesNotCountTowardsTheLimit() {
        var second = Commands.alterGroupConfigs("second", Map.of("a", "1"), Set.of(), 1);
        state.apply(Commands.alterGroupConfigs("first", Map.of("a", "1"), Set.of(), 1));
        assertThat(state.apply(second)).isInstanceOf(MetadataReply.Refused.class);

        state.apply(Commands.alterGroupConfigs("first", Map.of(), Set.of("a"), 1));
        state.apply(second);

        assertThat(state.image().groupConfigs().byGroup()).containsOnlyKeys("second");
    }
}
