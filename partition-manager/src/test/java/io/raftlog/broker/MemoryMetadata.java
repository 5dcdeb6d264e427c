package io.raftlog.broker;

import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;

/** A metadata state without a Raft group. */
public final class MemoryMetadata {
    private final MetadataState state = new MetadataState();

    public MemoryMetadata(int nodes) {
        this(nodes, nodeId -> "");
    }

    public MemoryMetadata(int nodes, IntFunction<String> racks) {
        for (int nodeId = 1; nodeId <= nodes; nodeId++) {
            apply(Commands.registerNode(
                    new RegisteredNode(
                            nodeId,
                            new UUID(0, nodeId),
                            new NodeAddress("127.0.0.1", 9400 + nodeId),
                            new NodeAddress("127.0.0.1", 9500 + nodeId),
                            0,
                            "",
                            racks.apply(nodeId)),
                    Format.NEWEST_LEVEL));
        }
    }

    public RegisteredTopic create(String name, int partitions, int replicationFactor) {
        return create(name, partitions, replicationFactor, Map.of());
    }

    public RegisteredTopic create(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        apply(Commands.createTopic(
                PartitionId.toTopicId(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8))),
                name,
                partitions,
                replicationFactor,
                configs,
                0,
                List.of()));
        return image().topic(name).orElseThrow();
    }

    public void delete(String name) {
        apply(Commands.deleteTopic(image().topic(name).orElseThrow().id()));
    }

    public MetadataImage image() {
        return state.image();
    }

    /** Applies a command, and then what the planner of the metadata leader would propose. */
    public void apply(Command command) {
        if (state.apply(command) instanceof MetadataReply.Refused refused) {
            throw new AssertionError(refused);
        }
        Planner.next(image(), PlanInputs.NONE).stream().findFirst().ifPresent(this::apply);
    }
}
