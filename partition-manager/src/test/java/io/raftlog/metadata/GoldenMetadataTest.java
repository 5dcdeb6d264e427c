package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionCommand;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.EntryPosition;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * What nodes have written at each cluster level, in {@code golden-metadata.txt}: level, name, bytes. It must be readable
 * for ever, and a node writes exactly that as long as the cluster is at that level.
 *
 * <p>Level 1 is closed, level 2 is open until the first release. A new kind of command, or a new field of an old one,
 * belongs to the level after the last closed one: see CONTRIBUTING.md.
 */
class GoldenMetadataTest {
    private static final PartitionId PARTITION = new PartitionId(MetadataFixture.topicId(7), 3);
    private static final NodeAddress CLIENTS = new NodeAddress("n4.example.org", 9401);
    private static final NodeAddress NODES = new NodeAddress("n4.example.org", 9501);

    private static final Map<String, MetadataCommand> COMMANDS = commands();

    private record Golden(int level, String name, ByteBuffer bytes) {}

    @Test
    void everyCommandIsReadAndWrittenAsAtItsLevel() throws Exception {
        for (Golden golden : golden()) {
            MetadataCommand command = COMMANDS.get(golden.name());
            if (command != null) {
                assertThat(MetadataCodec.decodeCommand(golden.bytes()))
                        .as(golden.name())
                        .isEqualTo(command);
                assertThat(hex(MetadataCodec.encodeCommand(command, golden.level())))
                        .as(golden.name())
                        .isEqualTo(hex(golden.bytes()));
                assertThat(command.firstLevel()).as(golden.name()).isLessThanOrEqualTo(golden.level());
            }
        }
    }

    @Test
    void everyKindOfCommandIsThere() throws Exception {
        var kinds = EnumSet.of(Command.CommandCase.COMMAND_NOT_SET);
        var changes = EnumSet.of(ChangeMembership.ChangeCase.CHANGE_NOT_SET);
        for (Golden golden : golden()) {
            if (COMMANDS.containsKey(golden.name())) {
                Command command = Command.parseFrom(golden.bytes());
                kinds.add(command.getCommandCase());
                changes.add(command.getMembership().getChangeCase());
            }
        }

        assertThat(kinds).containsExactlyInAnyOrder(Command.CommandCase.values());
        assertThat(changes).containsExactlyInAnyOrder(ChangeMembership.ChangeCase.values());
    }

    @Test
    void aSnapshotIsReadAndWrittenAsAtItsLevel() throws Exception {
        for (Golden golden : golden()) {
            if (golden.name().equals("snapshot")) {
                MetadataSnapshot snapshot = MetadataSnapshotCodec.decode(golden.bytes());
                MetadataSnapshot expected = snapshot(golden.level());

                assertThat(snapshot.applied()).isEqualTo(expected.applied());
                assertThat(snapshot.image()).isEqualTo(expected.image());
                assertThat(snapshot.groups()).isEqualTo(expected.groups());
                assertThat(snapshot.transactions()).isEqualTo(expected.transactions());
                assertThat(snapshot.transactionSenders()).isEqualTo(expected.transactionSenders());
                assertThat(hex(MetadataSnapshotCodec.encode(snapshot))).isEqualTo(hex(golden.bytes()));
            }
        }
    }

    private static List<Golden> golden() throws Exception {
        try (InputStream in = GoldenMetadataTest.class.getResourceAsStream("golden-metadata.txt")) {
            return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split(" "))
                    .map(line -> new Golden(
                            Integer.parseInt(line[0]),
                            line[1],
                            ByteBuffer.wrap(HexFormat.of().parseHex(line[2]))))
                    .toList();
        }
    }

    private static String hex(ByteBuffer bytes) {
        byte[] array = new byte[bytes.remaining()];
        bytes.duplicate().get(array);
        return HexFormat.of().formatHex(array);
    }

    private static Map<String, MetadataCommand> commands() {
        var commands = new LinkedHashMap<String, MetadataCommand>();
        commands.put("register-node", new MetadataCommand.RegisterNode(4, new UUID(9, 4), CLIENTS, NODES, 300, "", 1));
        commands.put(
                "register-node-with-limit",
                new MetadataCommand.RegisterNode(4, new UUID(9, 4), CLIENTS, NODES, 300, "1960 open files", 2));
        commands.put(
                "create-topic",
                new MetadataCommand.CreateTopic(
                        PARTITION.topicId(), "orders", 6, 3, Map.of("retention.ms", "-1"), 1_700_000_000_000L));
        commands.put(
                "alter-topic",
                new MetadataCommand.AlterTopic(
                        PARTITION.topicId(), Map.of("segment.ms", "1000"), Set.of("retention.ms"), 9, true));
        commands.put("delete-topic", new MetadataCommand.DeleteTopic(PARTITION.topicId()));
        commands.put(
                "alter-group-configs", new MetadataCommand.AlterGroupConfigs("g", Map.of("a", "1"), Set.of("b"), 9));
        commands.put("allocate-producer-ids", new MetadataCommand.AllocateProducerIds(2, 1_000));
        commands.put("barrier", new MetadataCommand.Barrier());
        commands.put("raise-level", new MetadataCommand.RaiseLevel(1, Set.of(1, 2, 4)));
        commands.put("open-group-log", new MetadataCommand.OpenGroupLog(3));
        commands.put(
                "append-group-records",
                new MetadataCommand.AppendGroupRecords(
                        3, 5, List.of(record("a", "1"), new GroupRecord(bytes("b"), null))));
        commands.put(
                "change-transactions",
                new MetadataCommand.ChangeTransactions(
                        7,
                        9,
                        3,
                        List.of(
                                new TransactionCommand.Begin("tx", 60_000, 17, -1, (short) -1, 1_000),
                                new TransactionCommand.Enlist("tx", 17, (short) 0, Set.of(PARTITION), true, 1_001),
                                new TransactionCommand.Decide("tx", 17, (short) 0, true, 1_002),
                                new TransactionCommand.Finished("tx", 1, Set.of(PARTITION), true),
                                new TransactionCommand.TimeOut("tx", 1, 1_003),
                                new TransactionCommand.Forget(List.of(16L), 1_003),
                                new TransactionCommand.End("tx", 17, (short) 32_766, false, 18, 1_004))));
        commands.put(
                "move-replicas",
                new MembershipCommand.MoveReplicas(List.of(new MembershipCommand.Move(PARTITION, List.of(1, 2, 4)))));
        commands.put("cancel-move", new MembershipCommand.CancelMove(PARTITION));
        commands.put("rebuild-replica", new MembershipCommand.RebuildReplica(PARTITION, 2));
        for (Reassignment.Phase phase : Reassignment.Phase.values()) {
            commands.put(
                    "step-done-" + phase,
                    new MembershipCommand.StepDone(new Reassignment(PARTITION, List.of(1, 2, 4), 4, 3, phase)));
        }
        commands.put("replica-deleted", new MembershipCommand.ReplicaDeleted(PARTITION, 2));
        commands.put("drain-node", new MembershipCommand.DrainNode(2));
        commands.put("undrain-node", new MembershipCommand.UndrainNode(2));
        commands.put("remove-node", new MembershipCommand.RemoveNode(2, true));
        commands.put("metadata-replica-removed", new MembershipCommand.MetadataReplicaRemoved(2));
        commands.put("replicas-begun", new MembershipCommand.ReplicasBegun(2, List.of(PARTITION)));
        commands.put("replace-metadata-replica", new MembershipCommand.ReplaceMetadataReplica(2, new UUID(9, 2)));
        return commands;
    }

    /** That of level 2 differs by what it knows of transactions. */
    private static MetadataSnapshot snapshot(int level) {
        MetadataFixture metadata = new MetadataFixture().nodes(4);
        metadata.create("orders", 1, 3);
        metadata.create("old", 1, 1);
        metadata.accept(new MetadataCommand.DeleteTopic(metadata.topic("old").id()));
        metadata.accept(new MetadataCommand.AllocateProducerIds(1, 1_000));
        PartitionId partition = metadata.topic("orders").partitionId(0);
        metadata.accept(
                new MembershipCommand.MoveReplicas(List.of(new MembershipCommand.Move(partition, List.of(1, 2, 4)))));
        metadata.accept(new MembershipCommand.ReplicasBegun(1, List.of(partition)));
        metadata.accept(new MembershipCommand.ReplaceMetadataReplica(3, new UUID(0, 3)));
        return new MetadataSnapshot(
                new EntryPosition(3, 70),
                metadata.state.image(),
                new GroupLogImage(2, 9, List.of(new GroupLogImage.Kept(4, record("a", "1")))),
                level == 1
                        ? List.of()
                        : List.of(new Transaction(
                                "tx",
                                17,
                                (short) 3,
                                (short) 2,
                                -1,
                                60_000,
                                Transaction.Phase.PREPARE_COMMIT,
                                5,
                                Set.of(PARTITION),
                                true,
                                1_000,
                                1_002)),
                level == 1 ? Map.of() : Map.of(7L, 9L));
    }

    private static GroupRecord record(String key, String value) {
        return new GroupRecord(bytes(key), bytes(value));
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)).asReadOnlyBuffer();
    }
}
