package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** A metadata state with helper methods that apply commands as the metadata group would. */
final class MetadataFixture {
    final MetadataState state = new MetadataState();
    private long lastTopic;

    MetadataFixture nodes(int count) {
        for (int nodeId = 1; nodeId <= count; nodeId++) {
            accept(registration(nodeId, 9400 + nodeId));
        }
        return this;
    }

    /** Registers one node for each name, beginning with node 1. */
    MetadataFixture nodesInRacks(String... racks) {
        for (int nodeId = 1; nodeId <= racks.length; nodeId++) {
            accept(registration(nodeId, racks[nodeId - 1]));
        }
        return this;
    }

    static Command registration(int nodeId, String rack) {
        Command.Builder command = registration(nodeId, 9400 + nodeId).toBuilder();
        command.getRegisterNodeBuilder().setRack(rack);
        return command.build();
    }

    static Command registration(int nodeId, int clientPort) {
        return registration(nodeId, new UUID(0, nodeId), clientPort, 9500 + nodeId);
    }

    static Command registration(int nodeId, UUID directoryId, int clientPort, int raftPort) {
        var node = new RegisteredNode(
                nodeId,
                directoryId,
                new NodeAddress("127.0.0.1", clientPort),
                new NodeAddress("127.0.0.1", raftPort),
                0,
                "",
                "");
        return Commands.registerNode(node, Format.NEWEST_LEVEL);
    }

    Command creation(String name, int partitions, int replicationFactor) {
        return Commands.createTopic(
                topicId(++lastTopic), name, partitions, replicationFactor, Map.of(), 1_700_000_000_000L, List.of());
    }

    static UUID topicId(long number) {
        return PartitionId.toTopicId(new UUID(number, 0));
    }

    RegisteredTopic create(String name, int partitions, int replicationFactor) {
        accept(creation(name, partitions, replicationFactor));
        return topic(name);
    }

    Command partitions(String name, int partitions, boolean acceptKeyOrderBreak) {
        return Commands.alterTopic(topic(name).id(), Map.of(), Set.of(), partitions, acceptKeyOrderBreak, List.of());
    }

    RegisteredTopic topic(String name) {
        return state.image().topic(name).orElseThrow();
    }

    MetadataReply apply(Command command) {
        return propose(state, command);
    }

    /** Applies what a node would propose for the command, unless that node refuses it. */
    static MetadataReply propose(MetadataState state, Command command) {
        if (!changesTopics(command)) {
            return state.apply(command);
        }
        TopicProposal proposal = TopicProposal.decide(state.image(), command);
        return proposal.refusal()
                .<MetadataReply>map(MetadataReply.Refused::new)
                .orElseGet(() -> state.apply(proposal.command()));
    }

    static boolean changesTopics(Command command) {
        return command.hasCreateTopic() || command.hasAlterTopic() || command.hasAlterTopicDefaults();
    }

    /** Applies a command that must not be refused. A registration may still need a retry. */
    MetadataReply accept(Command command) {
        MetadataReply reply = apply(command);
        if (isRefused(reply)) {
            throw new AssertionError(reply);
        }
        return reply;
    }

    /** Applies what the planner of the metadata leader proposes, until it has to wait for the nodes. */
    void plan() {
        plan(PlanInputs.NONE);
    }

    void plan(PlanInputs inputs) {
        for (List<Command> round = Planner.next(state.image(), inputs);
                !round.isEmpty();
                round = Planner.next(state.image(), inputs)) {
            long before = state.image().version();
            round.forEach(this::accept);
            assertThat(state.image().version())
                    .as("the version after %s", round)
                    .isGreaterThan(before);
        }
    }

    /** The nodes of each partition. */
    Map<PartitionId, List<Integer>> replicas() {
        Map<PartitionId, List<Integer>> all = new LinkedHashMap<>();
        state.image().topics().values().forEach(topic -> all.putAll(topic.replicas()));
        return all;
    }

    /** Applies a command, which must be accepted and change nothing. */
    void acceptWithoutEffect(Command command) {
        MetadataImage before = state.image();
        accept(command);
        assertThat(state.image()).isSameAs(before);
    }

    Refusal refuse(Command command) {
        MetadataImage before = state.image();
        MetadataReply reply = apply(command);
        assertThat(isRefused(reply)).as("%s", reply).isTrue();
        assertThat(state.image()).isSameAs(before);
        return ((MetadataReply.Refused) reply).refusal();
    }

    static boolean isRefused(MetadataReply reply) {
        return reply instanceof MetadataReply.Refused refused
                && refused.refusal().code() != ErrorCode.NOT_READY;
    }
}
