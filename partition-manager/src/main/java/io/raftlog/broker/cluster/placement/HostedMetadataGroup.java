package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.feed.FeedReceiver;
import io.raftlog.broker.cluster.feed.KnownVoters;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The metadata group, reached through this node's Raft host.
 *
 * <p>Thread-safe.
 *
 * @param contacts the nodes that this node can contact before it has any metadata
 * @param feed active while this node is an observer
 */
public record HostedMetadataGroup(
        RaftHost host,
        UUID groupId,
        List<RaftMember> contacts,
        LatestMetadata images,
        KnownVoters known,
        FeedReceiver feed,
        Duration timeout)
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
        int level = images.latest().level();
        Optional<Refusal> tooEarly = Commands.checkLevel(Commands.minLevel(command), level);
        if (tooEarly.isPresent()) {
            return CompletableFuture.completedFuture(new MetadataReply.Refused(tooEarly.get()));
        }
        return host.submit(groupId, likelyLeaders(), MetadataCodec.encodeCommand(command, level), timeout)
                .thenCompose(reply -> command.hasBarrier() ? caughtUp(reply) : CompletableFuture.completedFuture(reply))
                .thenApply(MetadataCodec::decodeReply)
                .orTimeout(timeout.plus(TIMEOUT_MARGIN).toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Holds back the reply to a barrier until this node has all earlier changes. Callers wait only for the
     * image, but a copy may also lack transactions for seconds, while its node changes its source or its role.
     */
    private CompletableFuture<ByteBuffer> caughtUp(ByteBuffer reply) {
        MetadataImage image = images.latest();
        boolean allVote = !feed.isActive() && image.nodes().size() <= MetadataStateMachine.MAX_NODES_WITHOUT_OBSERVERS;
        if (allVote || image.version() == 0) {
            return CompletableFuture.completedFuture(reply);
        }
        return images.atIndex(MetadataCodec.changedIndexOf(reply))
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(reached -> reply);
    }

    /** Returns the nodes that a proposal tries in turn. Observers would only delay it. */
    private List<RaftMember> likelyLeaders() {
        List<RaftMember> members = members();
        if (members.size() <= MetadataStateMachine.MAX_NODES_WITHOUT_OBSERVERS) {
            return members;
        }
        Set<Integer> voters = new HashSet<>(replicaVoters());
        voters.addAll(known.ids());
        List<RaftMember> likely = members.stream()
                .filter(member -> voters.contains(member.nodeId()))
                .toList();
        return likely.isEmpty() ? members : likely;
    }

    /** Returns the registered nodes, the nodes in {@code contacts}, and the voters that other nodes have named. */
    public List<RaftMember> members() {
        MetadataImage image = images.latest();
        Map<Integer, RaftMember> members = new LinkedHashMap<>();
        image.nodes()
                .values()
                .forEach(node -> members.put(node.nodeId(), new RaftMember(node.nodeId(), node.raftAddress())));
        contacts.forEach(contact -> members.putIfAbsent(contact.nodeId(), contact));
        known.contacts().stream()
                .filter(voter -> !image.membership().removed().containsKey(voter.nodeId()))
                .forEach(voter -> members.putIfAbsent(voter.nodeId(), voter));
        return List.copyOf(members.values());
    }

    @Override
    public int leaderId() {
        return feed.isActive() ? feed.leaderId() : replicaLeaderId();
    }

    @Override
    public Set<Integer> voters() {
        return feed.isActive() ? known.ids() : replicaVoters();
    }

    /** The leader that this node's replica follows; 0 if it has none, or if there is no replica. */
    public int replicaLeaderId() {
        return host.status(groupId).map(RaftGroupStatus::leaderId).orElse(0);
    }

    /** Whether this node has a replica, and the replica's configuration has the given voter. */
    public boolean hasVoter(int nodeId) {
        return replicaVoters().contains(nodeId);
    }

    private Set<Integer> replicaVoters() {
        return host.membership(groupId).map(RaftGroupMembership::voters).orElse(Set.of());
    }
}
