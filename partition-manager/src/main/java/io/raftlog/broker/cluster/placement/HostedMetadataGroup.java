package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The metadata group, reached through this node's Raft host.
 *
 * <p>Thread-safe.
 *
 * @param contacts the nodes that this node can contact before it has any metadata
 */
public record HostedMetadataGroup(
        RaftHost host, UUID groupId, List<RaftMember> contacts, Supplier<MetadataImage> images, Duration timeout)
        implements MetadataGroup {
    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(1);

    /**
     * Derives the metadata group's id from the cluster id, so that nodes of different clusters never join the same
     * group.
     */
    public static UUID groupIdOf(String clusterId) {
        return UUID.nameUUIDFromBytes(("raftlog metadata of " + clusterId).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public CompletableFuture<MetadataReply> propose(Command command) {
        int level = images.get().level();
        if (Commands.minLevel(command) > level) {
            return CompletableFuture.completedFuture(new MetadataReply.Refused(new Refusal(
                    ErrorCode.LEVEL_TOO_LOW,
                    "this needs cluster level " + Commands.minLevel(command) + ", the cluster is at " + level,
                    "see which nodes to upgrade: raftlog cluster upgrade")));
        }
        return host.submit(groupId, members(), MetadataCodec.encodeCommand(command, level), timeout)
                .thenApply(MetadataCodec::decodeReply)
                .orTimeout(timeout.plus(TIMEOUT_MARGIN).toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the registered nodes, plus the initially known nodes in {@code contacts}. */
    public List<RaftMember> members() {
        Map<Integer, RaftMember> members = new LinkedHashMap<>();
        images.get()
                .nodes()
                .values()
                .forEach(node -> members.put(node.nodeId(), new RaftMember(node.nodeId(), node.raftAddress())));
        contacts.forEach(contact -> members.putIfAbsent(contact.nodeId(), contact));
        return List.copyOf(members.values());
    }

    @Override
    public int leaderId() {
        return host.status(groupId).map(RaftGroupStatus::leaderId).orElse(0);
    }
}
