package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.ChangeAccess;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.v1.ScramCredential.Mechanism;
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
 * Tests the stored formats against {@code golden-metadata.txt}, whose lines have a cluster level, a name and the bytes.
 * These bytes must stay readable forever, and a node must write exactly these bytes while the cluster is at that level.
 *
 * <p>A level may change until its release. A new kind of command, or a new field of an old command, belongs to the level
 * after the last released one: see CONTRIBUTING.md.
 */
class GoldenMetadataTest {
    private static final PartitionId PARTITION = new PartitionId(MetadataFixture.topicId(7), 3);
    private static final NodeAddress CLIENTS = new NodeAddress("n4.example.org", 9401);
    private static final NodeAddress NODES = new NodeAddress("n4.example.org", 9501);

    private static final Map<String, Command> COMMANDS = commands();

    private record Golden(int level, String name, ByteBuffer bytes) {}

    @Test
    void everyCommandIsReadAndWrittenAsAtItsLevel() throws Exception {
        for (Golden golden : golden()) {
            Command command = COMMANDS.get(golden.name());
            if (command != null) {
                assertThat(MetadataCodec.decodeCommand(golden.bytes()))
                        .as(golden.name())
                        .isEqualTo(command);
                assertThat(hex(MetadataCodec.encodeCommand(command, golden.level())))
                        .as(golden.name())
                        .isEqualTo(hex(golden.bytes()));
                assertThat(Commands.minLevel(command)).as(golden.name()).isLessThanOrEqualTo(golden.level());
            }
        }
    }

    @Test
    void everyKindOfCommandHasGoldenBytes() throws Exception {
        var kinds = EnumSet.of(Command.CommandCase.COMMAND_NOT_SET);
        var changes = EnumSet.of(ChangeMembership.ChangeCase.CHANGE_NOT_SET);
        var accessChanges = EnumSet.of(ChangeAccess.ChangeCase.CHANGE_NOT_SET);
        for (Golden golden : golden()) {
            if (COMMANDS.containsKey(golden.name())) {
                Command command = Command.parseFrom(golden.bytes());
                kinds.add(command.getCommandCase());
                changes.add(command.getMembership().getChangeCase());
                accessChanges.add(command.getAccess().getChangeCase());
            }
        }

        assertThat(kinds).containsExactlyInAnyOrder(Command.CommandCase.values());
        assertThat(changes).containsExactlyInAnyOrder(ChangeMembership.ChangeCase.values());
        assertThat(accessChanges).containsExactlyInAnyOrder(ChangeAccess.ChangeCase.values());
    }

    @Test
    void aSnapshotIsReadAndWrittenAsAtItsLevel() throws Exception {
        for (Golden golden : golden()) {
            if (golden.name().equals("snapshot")) {
                MetadataSnapshot snapshot = MetadataSnapshotCodec.decode(golden.bytes());
                MetadataSnapshot expected = snapshot();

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

    private static Map<String, Command> commands() {
        var commands = new LinkedHashMap<String, Command>();
        commands.put(
                "register-node",
                Commands.registerNode(new RegisteredNode(4, new UUID(9, 4), CLIENTS, NODES, 300, "", ""), 1));
        commands.put(
                "register-node-with-limit",
                Commands.registerNode(
                        new RegisteredNode(4, new UUID(9, 4), CLIENTS, NODES, 300, "1960 open files", ""), 2));
        commands.put(
                "register-node-with-rack",
                Commands.registerNode(new RegisteredNode(4, new UUID(9, 4), CLIENTS, NODES, 300, "", "east"), 2));
        commands.put(
                "register-node-leaving-rack",
                Commands.leavingRack(Objects.requireNonNull(commands.get("register-node-with-rack")), "west"));
        commands.put(
                "create-topic",
                Commands.createTopic(
                        PARTITION.topicId(),
                        "orders",
                        6,
                        3,
                        Map.of("retention.ms", "-1"),
                        1_700_000_000_000L,
                        List.of()));
        commands.put(
                "alter-topic",
                Commands.alterTopic(
                        PARTITION.topicId(), Map.of("segment.ms", "1000"), Set.of("retention.ms"), 9, true, List.of()));
        commands.put("delete-topic", Commands.deleteTopic(PARTITION.topicId()));
        commands.put(
                "alter-topic-defaults",
                Commands.alterTopicDefaults(Map.of("retention.ms", "-1"), Set.of("segment.ms")));
        commands.put("alter-group-configs", Commands.alterGroupConfigs("g", Map.of("a", "1"), Set.of("b"), 9));
        commands.put("allocate-producer-ids", Commands.allocateProducerIds(2, 1_000));
        commands.put("barrier", Commands.barrier());
        commands.put("raise-level", Commands.raiseLevel(1, Set.of(1, 2, 4)));
        commands.put("open-group-log", Commands.openGroupLog(3));
        commands.put(
                "append-group-records",
                Commands.appendGroupRecords(3, 5, List.of(record("a", "1"), new GroupRecord(bytes("b"), null))));
        commands.put(
                "change-transactions",
                Commands.changeTransactions(
                        7,
                        9,
                        3,
                        List.of(
                                TransactionChanges.begin("tx", 60_000, 17, -1, (short) -1, 1_000),
                                TransactionChanges.enlist("tx", 17, (short) 0, Set.of(PARTITION), true, 1_001),
                                TransactionChanges.decide("tx", 17, (short) 0, true, 1_002),
                                TransactionChanges.finished("tx", 1, Set.of(PARTITION), true),
                                TransactionChanges.timeOut("tx", 1, 1_003),
                                TransactionChanges.forget(List.of(16L), 1_003),
                                TransactionChanges.end("tx", 17, (short) 32_766, false, 18, 1_004))));
        commands.put("move-replicas", Commands.moveReplicas(List.of(Commands.move(PARTITION, List.of(1, 2, 4)))));
        commands.put("resize", Commands.moveReplicas(List.of(Commands.resize(PARTITION, List.of(1)))));
        var planned = new PlannedMove(PARTITION, List.of(1, 2, 3), List.of(1, 2, 4), Reassignment.Reason.DRAIN);
        commands.put("plan-moves", Commands.planMoves(List.of(planned)).get(0));
        var queued = new Reassignment(PARTITION, List.of(1, 2, 4), 4, 3, Reassignment.Phase.QUEUED);
        commands.put(
                "start-moves",
                Commands.startMoves(List.of(queued.withReason(planned.reason())))
                        .get(0));
        commands.put("cancel-move", Commands.cancelMove(PARTITION));
        commands.put("rebuild-replica", Commands.rebuildReplica(PARTITION, 2));
        for (Reassignment.Phase phase : Reassignment.Phase.values()) {
            commands.put(
                    "step-done-" + phase,
                    Commands.stepDone(new Reassignment(PARTITION, List.of(1, 2, 4), 4, 3, phase)));
        }
        commands.put("replica-deleted", Commands.replicaDeleted(PARTITION, 2));
        commands.put("drain-node", Commands.drainNode(2));
        commands.put("undrain-node", Commands.undrainNode(2));
        commands.put("remove-node", Commands.removeNode(2, true));
        commands.put("metadata-replica-removed", Commands.metadataReplicaRemoved(2));
        commands.put("replicas-begun", Commands.replicasBegun(2, List.of(PARTITION)));
        commands.put("replace-metadata-replica", Commands.replaceMetadataReplica(2, new UUID(9, 2)));
        commands.put(
                "recover",
                Commands.recover(Recover.newBuilder()
                        .setVersion(9)
                        .addLostNodes(2)
                        .setMetadataLost(true)
                        .addSteps(MetadataCodec.toProto(new Reassignment(
                                PARTITION,
                                List.of(1),
                                List.of(),
                                List.of(),
                                Reassignment.Phase.RECOVERING,
                                5,
                                List.of(3),
                                Reassignment.Reason.REQUESTED)))
                        .addStrays(Commands.replica(PARTITION, 3))
                        .setNowMs(7)
                        .build()));
        commands.put(
                "register-node-enforcing",
                Commands.startsEnforcing(Objects.requireNonNull(commands.get("register-node"))));
        commands.put("node-down", Commands.nodeDown(2));
        commands.put("node-up", Commands.nodeUp(2));
        commands.put("maintenance", Commands.maintenance(2, 7));
        commands.put("reserve-node-id", Commands.reserveNodeId("n4:9501", 3));
        commands.put("throttle-node", Commands.throttleNode(4, Map.of("a", 1L)));
        commands.put("pause-moves", Commands.pauseMoves(true));
        commands.putAll(accessCommands());
        return commands;
    }

    private static Map<String, Command> accessCommands() {
        var access = new AccessCommands();
        List<ScramCredential> password = List.of(AccessCommands.credential(ScramMechanism.SCRAM_SHA_256, "secret"));
        List<Acl> allow = List.of(AccessCommands.reads("shop", Acl.PermissionType.ALLOW, "orders"));
        List<Acl> deny = List.of(AccessCommands.reads("shop", Acl.PermissionType.DENY, "payroll"));
        var commands = new LinkedHashMap<String, Command>();
        commands.put("create-first-user", access.createFirstUser("admin"));
        commands.put("create-user", AccessCommands.unchecked(access.createUser("shop", password, allow)));
        commands.put("alter-user", access.alterUser("shop", password, true));
        commands.put("alter-credentials", access.alterCredentials("shop", password, Mechanism.SCRAM_SHA_256));
        commands.put("delete-user", access.deleteUser("admin"));
        commands.put("alter-acls", access.alterAcls(deny, allow));
        commands.put("limit-writes", access.limitWrites(new QuotaEntity("shop", QuotaEntity.DEFAULT), 1_000));
        commands.put("limit-reads", access.limitReads(new QuotaEntity(null, "app"), 2_000));
        commands.put("set-mode", access.setMode(SecurityMode.OPEN, 9, 1, 2));
        return commands;
    }

    static MetadataSnapshot snapshot() {
        MetadataFixture metadata = new MetadataFixture().nodes(4);
        // Without a proposer, so that the placement is the frozen one.
        metadata.state.apply(metadata.creation("orders", 1, 3));
        metadata.state.apply(metadata.creation("old", 1, 1));
        metadata.accept(Commands.deleteTopic(metadata.topic("old").id()));
        metadata.accept(Commands.allocateProducerIds(1, 1_000));
        PartitionId partition = metadata.topic("orders").partitionId(0);
        metadata.accept(Commands.moveReplicas(List.of(Commands.move(partition, List.of(1, 2, 4)))));
        metadata.plan();
        metadata.accept(Commands.replicasBegun(1, List.of(partition)));
        metadata.accept(Commands.replaceMetadataReplica(3, new UUID(0, 3)));
        accessCommands().values().forEach(metadata::accept);
        return new MetadataSnapshot(
                new EntryPosition(3, 70),
                metadata.state.image(),
                new GroupLogImage(2, 9, List.of(new GroupLogImage.Kept(4, record("a", "1")))),
                List.of(new Transaction(
                        "tx",
                        17,
                        (short) 3,
                        (short) 2,
                        -1,
                        60_000,
                        Transaction.Phase.PREPARE_COMMIT,
                        5,
                        4,
                        2,
                        Set.of(PARTITION),
                        true,
                        1_000,
                        1_002,
                        "")),
                Map.of(7L, 9L));
    }

    private static GroupRecord record(String key, String value) {
        return new GroupRecord(bytes(key), bytes(value));
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)).asReadOnlyBuffer();
    }
}
