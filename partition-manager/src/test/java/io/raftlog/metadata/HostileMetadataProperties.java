package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.format.NewerCommandException;
import io.raftlog.hostile.Garbled;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Tests that a damaged command, reply or snapshot is either decoded, or rejected with the documented exception. */
class HostileMetadataProperties {
    private static final UUID TOPIC = new PartitionId(new UUID(7, 0), 0).topicId();

    @Property
    void aGarbledCommandIsRejectedByTheCodecOrAppliesWithoutFailure(@ForAll("commands") byte[] bytes) {
        Command command;
        try {
            command = MetadataCodec.decodeCommand(ByteBuffer.wrap(bytes));
        } catch (IllegalStateException | NewerCommandException refused) {
            assertThat(refused).hasMessageContaining("metadata command");
            return;
        }
        MetadataFixture metadata = new MetadataFixture().nodes(4);
        metadata.accept(Commands.createTopic(TOPIC, "orders", 3, 3, Map.of(), 0, List.of()));

        assertThat(metadata.apply(command)).isNotNull();
    }

    @Property
    void aGarbledReplyIsDecodedOrRejected(@ForAll("replies") byte[] bytes) {
        try {
            assertThat(MetadataCodec.decodeReply(ByteBuffer.wrap(bytes))).isNotNull();
        } catch (IllegalStateException refused) {
            assertThat(refused).hasMessageMatching("(?s).*repl(y|ies).*");
        }
    }

    @Property
    void aGarbledSnapshotIsDecodedOrRejected(@ForAll("snapshots") byte[] bytes) {
        try {
            assertThat(MetadataSnapshotCodec.decode(ByteBuffer.wrap(bytes))).isNotNull();
        } catch (IllegalArgumentException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
    }

    @Provide
    Arbitrary<byte[]> commands() {
        var node = new NodeAddress("10.0.0.4", 9401);
        PartitionId partition = new PartitionId(TOPIC, 1);
        List<Command> commands = List.of(
                Commands.registerNode(
                        new RegisteredNode(4, new UUID(9, 4), node, node, 0, "", ""), Format.NEWEST_LEVEL),
                Commands.createTopic(TOPIC, "orders", 3, 3, Map.of("retention.ms", "-1"), 1_000, List.of()),
                Commands.alterTopic(TOPIC, Map.of("segment.ms", "1"), Set.of("retention.ms"), 4, true, List.of()),
                Commands.deleteTopic(TOPIC),
                Commands.allocateProducerIds(2, 1_000),
                Commands.raiseLevel(1, Set.of(1, 2)),
                Commands.openGroupLog(3),
                Commands.appendGroupRecords(
                        3, 5, List.of(new GroupRecord(ByteBuffer.wrap(new byte[9]), ByteBuffer.wrap(new byte[3])))),
                Commands.moveReplicas(List.of(Commands.move(partition, List.of(1, 2, 4)))),
                Commands.cancelMove(partition),
                Commands.rebuildReplica(partition, 2),
                Commands.replicaDeleted(partition, 2),
                Commands.changeTransactions(
                        7,
                        9,
                        0,
                        List.of(
                                TransactionChanges.begin("tx", 100, 17, -1, (short) -1, 0),
                                TransactionChanges.enlist("tx", 17, (short) 0, Set.of(partition), true, 1),
                                TransactionChanges.decide("tx", 17, (short) 0, true, 2),
                                TransactionChanges.finished("tx", 1, Set.of(partition), true))),
                Commands.stepDone(new Reassignment(partition, List.of(1, 2, 4), 4, 3, Reassignment.Phase.ADDING)),
                Commands.replicasBegun(2, List.of(partition)),
                Commands.replaceMetadataReplica(2, new UUID(1, 2)));
        return Garbled.of(Arbitraries.of(commands)
                .map(command -> MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL))
                .map(HostileMetadataProperties::bytes));
    }

    @Provide
    Arbitrary<byte[]> replies() {
        List<MetadataReply> replies = List.of(
                new MetadataReply.Done(7),
                new MetadataReply.ProducerIds(1, 1_000),
                new MetadataReply.GroupLogEnd(8),
                new MetadataReply.Refused(Refusal.of(ErrorCode.UNKNOWN_TOPIC, "there is none")));
        return Garbled.of(
                Arbitraries.of(replies).map(MetadataCodec::encodeReply).map(HostileMetadataProperties::bytes));
    }

    @Provide
    Arbitrary<byte[]> snapshots() {
        MetadataFixture metadata = new MetadataFixture().nodes(4);
        metadata.create("orders", 6, 3);
        metadata.accept(Commands.drainNode(2));
        metadata.plan();
        var groups = new GroupLogImage(
                2, 9, List.of(new GroupLogImage.Kept(4, new GroupRecord(ByteBuffer.wrap(new byte[5]), null))));
        var snapshot = new MetadataSnapshot(new EntryPosition(3, 70), metadata.state.image(), groups);
        return Garbled.of(Arbitraries.of(List.of(bytes(MetadataSnapshotCodec.encode(snapshot)))));
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
