package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupNamesTest {
    private static final UUID METADATA = UUID.fromString("91d2b3c4-0000-3000-8000-77aa12345678");
    private static final UUID ORDERS = UUID.fromString("4c11f095-1111-4222-8333-0a5500000000");
    private static final PartitionId SECOND = new PartitionId(ORDERS, 1);

    private final MetadataState metadata = new MetadataState();
    private final GroupNames names = new GroupNames();

    @BeforeEach
    void createOrders() {
        var address = new NodeAddress("rl1", 9401);
        metadata.apply(Commands.registerNode(
                new RegisteredNode(1, new UUID(0, 1), address, new NodeAddress("rl1", 9501), 0, "", ""),
                Format.NEWEST_LEVEL));
        names.setMetadataGroup(METADATA);
        create(ORDERS, "orders");
    }

    @Test
    void everyFormOfAnIdIsReplaced() {
        assertThat(names.replaceIn("n1@%s-LeaderElection3: %s, %s."
                        .formatted(RaftGroupId.valueOf(SECOND.asUuid()), SECOND.asUuid(), SECOND)))
                .isEqualTo("n1@orders/1-LeaderElection3: orders/1, orders/1.");
        assertThat(names.replaceIn(RaftGroupId.valueOf(METADATA) + " " + METADATA))
                .isEqualTo("metadata metadata");
    }

    @Test
    void pathsAndOtherIdsAreKept() {
        String line = "orders/1 (%s) in /data/%1$s/0.log, topic %s, member %s, %s, group-FFFFFFFFFFFF"
                .formatted(SECOND.asUuid(), ORDERS, new UUID(7, 7), new PartitionId(ORDERS, 2).asUuid());

        assertThat(names.replaceIn(line)).isEqualTo(line);
    }

    @Test
    void anAmbiguousShortIdNamesEveryCandidate() {
        create(UUID.fromString("ffffffff-1111-4222-8333-0a5500000000"), "visits");

        assertThat(names.replaceIn("group-0A5500000002 " + SECOND.asUuid())).isEqualTo("orders/1|visits/1 orders/1");
    }

    @Test
    void onlyRecentlyDeletedTopicsKeepTheirNames() {
        delete(ORDERS);
        assertThat(names.replaceIn("group-0A5500000002 " + SECOND.asUuid())).isEqualTo("orders/1 orders/1");

        for (int i = 1; i <= GroupNames.MAX_DELETED; i++) {
            create(new UUID(i, 0), "other");
            delete(new UUID(i, 0));
        }

        assertThat(names.replaceIn(SECOND.toString())).isEqualTo(SECOND.toString());
    }

    private void create(UUID id, String name) {
        metadata.apply(Commands.createTopic(id, name, 2, 1, Map.of(), 1, List.of()));
        names.update(metadata.image());
    }

    private void delete(UUID id) {
        metadata.apply(Commands.deleteTopic(id));
        names.update(metadata.image());
    }
}
