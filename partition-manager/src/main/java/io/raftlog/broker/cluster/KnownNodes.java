package io.raftlog.broker.cluster;

import io.raftlog.broker.cluster.feed.KnownVoters;
import io.raftlog.broker.storage.DirectoryEpochs;
import io.raftlog.broker.storage.Founding;
import io.raftlog.broker.storage.Generation;
import io.raftlog.metadata.FoundingId;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.PeerSecurity;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The nodes whose calls this node's Raft port accepts: the registered nodes, and the founding nodes and known voters
 * that were not removed.
 *
 * <p>Thread-safe.
 */
public record KnownNodes(
        String clusterId,
        UUID metadataGroupId,
        List<RaftMember> founders,
        KnownVoters voters,
        Supplier<MetadataImage> images,
        Founding identity,
        Generation fence,
        DirectoryEpochs epochs,
        PeerSecurity security)
        implements ClusterNodes {
    @Override
    public boolean contains(int nodeId) {
        MetadataImage image = images.get();
        return image.nodes().containsKey(nodeId)
                || (!image.membership().removed().containsKey(nodeId)
                        && Stream.concat(founders.stream(), voters.contacts().stream())
                                .anyMatch(node -> node.nodeId() == nodeId));
    }

    @Override
    public boolean wasRemoved(int nodeId) {
        return images.get().membership().removed().containsKey(nodeId);
    }

    @Override
    public Optional<UUID> metadataGroup() {
        return Optional.of(metadataGroupId);
    }

    @Override
    public Optional<UUID> founding() {
        return identity.id().map(FoundingId::uuid);
    }

    @Override
    public Optional<String> meet(int nodeId, Optional<UUID> founding, boolean used) throws IOException {
        return identity.meet(nodeId, founding.map(FoundingId::new), used);
    }

    @Override
    public long generation() {
        return fence.current();
    }

    @Override
    public void reached(int nodeId, long generation) {
        fence.reached(nodeId, generation);
    }

    @Override
    public Optional<String> refusal(int nodeId, long generation) {
        return fence.refusal(generation);
    }

    @Override
    public DirectoryEpoch epochOf(int nodeId) {
        return epochs.of(nodeId);
    }

    @Override
    public boolean isStale(int nodeId, DirectoryEpoch remembered, boolean outgoing) {
        if (outgoing) {
            epochs.rememberedBy(nodeId, remembered);
        }
        return epochs.isBefore(nodeId, remembered);
    }

    @Override
    public void idInUse(NodeAddress holder) {
        fence.idInUse(holder);
    }

    @Override
    public boolean mayVote() {
        return epochs.isTrusted();
    }
}
