package io.raftlog.metadata;

import static io.raftlog.metadata.ArbitraryCommands.NODES;
import static io.raftlog.metadata.ArbitraryCommands.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.raft.EntryPosition;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Proposes {@link ArbitraryCommands}. */
class ArbitraryCommandsProperties {
    private static final int COMMANDS = 300;
    private static final int UNKNOWN_NODE = 9;

    private long index;
    private LatestMetadata images = new LatestMetadata();
    private MetadataStateMachine machine = start();

    /**
     * A follower checks a command only with {@code validate}, so every command that passes must be safe to apply and to
     * snapshot.
     */
    @Property(tries = 60)
    void whatPassesValidationIsAppliedAndSurvivesASnapshot(@ForAll long seed) throws Exception {
        images = new LatestMetadata();
        machine = start();
        var random = new Random(seed);
        Set<Command.CommandCase> applied = EnumSet.noneOf(Command.CommandCase.class);
        for (int i = 0; i < COMMANDS; i++) {
            Command command = ArbitraryCommands.next(random);
            ByteBuffer bytes = command.toByteString().asReadOnlyByteBuffer();
            try {
                machine.validate(bytes);
            } catch (RuntimeException refused) {
                continue;
            }
            assertThat(MetadataCodec.decodeReply(machine.apply(new EntryPosition(1, ++index), bytes)))
                    .isNotNull();
            applied.add(command.getCommandCase());
        }

        assertThat(applied).hasSizeGreaterThan(Command.CommandCase.values().length / 2);
        MetadataSnapshot snapshot = machine.snapshot().orElseThrow();
        MetadataSnapshot restored = MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot));
        assertThat(restored.image()).isEqualTo(images.latest());
        assertThat(restored.transactions()).containsExactlyInAnyOrderElementsOf(snapshot.transactions());
        images.latest()
                .topics()
                .values()
                .forEach(topic -> assertThat(topic.batchRules(0, 0)).isNotNull());
    }

    @Property(tries = 20)
    void forwardedCommandsNeverWriteTheGroupLogOrRegisterAnUnreachableNode(@ForAll long seed) {
        images = new LatestMetadata();
        machine = start();
        var random = new Random(seed);
        for (int i = 0; i < COMMANDS; i++) {
            ByteBuffer bytes = ArbitraryCommands.next(random).toByteString().asReadOnlyByteBuffer();
            try {
                machine.validate(bytes);
                machine.validateForwarded(bytes, random.nextInt(1, NODES + 2));
            } catch (RuntimeException refused) {
                continue;
            }
            machine.apply(new EntryPosition(1, ++index), bytes);
        }

        MetadataSnapshot snapshot = machine.snapshot().orElseThrow();
        assertThat(snapshot.groups()).isEqualTo(GroupLogImage.EMPTY);
        assertThat(snapshot.transactions()).allMatch(transaction -> transaction.producerId() >= 0);
        snapshot.image().nodes().values().forEach(node -> {
            assertThat(node.nodeId()).isPositive();
            node.raftAddress().requireDialable();
            node.clientAddress().requireDialable();
        });
    }

    @Example
    void anUnregisteredNodeMayOnlyJoin() {
        forward(Commands.barrier(), UNKNOWN_NODE);
        forward(Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of()), UNKNOWN_NODE);
        forward(Commands.replaceMetadataReplica(UNKNOWN_NODE, new UUID(0, UNKNOWN_NODE)), UNKNOWN_NODE);
        forward(MetadataFixture.registration(UNKNOWN_NODE, 9409), UNKNOWN_NODE);

        assertRefused(Commands.deleteTopic(TOPIC), UNKNOWN_NODE, "not registered");
        assertRefused(MetadataFixture.registration(1, 9409), UNKNOWN_NODE, "only itself");
        assertRefused(Commands.replaceMetadataReplica(1, new UUID(0, 1)), UNKNOWN_NODE, "only its own");
    }

    @Example
    void aCommandThatAnOlderReplicaCannotApplyOrThatHasTooManyRepliesIsRefused() {
        var change = TransactionChanges.timeOut("tx", 1, 1);
        Command many = Commands.changeTransactions(1, 1, 0, Collections.nCopies(1_001, change));
        assertRefused(many, 1, "too many changes");

        Command newer = Commands.barrier().toBuilder()
                .setFormat(Format.METADATA_COMMAND.at(1) + 1)
                .build();
        assertThatThrownBy(() -> ForwardedCommands.validate(newer, 1, MetadataImage.EMPTY))
                .hasMessageContaining("higher cluster level");
    }

    @Example
    void onlyARecoveryOfPartitionsCanBeForwarded() {
        forward(Commands.recover(Recover.getDefaultInstance()), 1);

        assertRefused(
                Commands.recover(Recover.newBuilder().setMetadataLost(true).build()), 1, "has its majority");
    }

    @Example
    void aPartitionCannotBeMovedTwiceInOneCommand() {
        MetadataFixture metadata = new MetadataFixture().nodes(NODES);
        var move = Commands.move(metadata.create("orders", 1, 3).partitionId(0), List.of(2, 3, 4));

        assertThat(metadata.refuse(Commands.moveReplicas(List.of(move, move))).message())
                .contains("moved twice");
    }

    private void forward(Command command, int nodeId) {
        machine.validateForwarded(MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL), nodeId);
    }

    private void assertRefused(Command command, int nodeId, String reason) {
        assertThatThrownBy(() -> forward(command, nodeId)).hasMessageContaining(reason);
    }

    /** A cluster with a topic. */
    private MetadataStateMachine start() {
        var started = new MetadataStateMachine(images);
        apply(started, Commands.raiseLevel(Format.NEWEST_LEVEL, Set.of()));
        for (int nodeId = 1; nodeId <= NODES; nodeId++) {
            apply(started, MetadataFixture.registration(nodeId, 9400 + nodeId));
        }
        apply(started, Commands.createTopic(TOPIC, "orders", 3, 3, Map.of(), 0, List.of()));
        return started;
    }

    private void apply(MetadataStateMachine to, Command command) {
        to.apply(new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL));
    }
}
