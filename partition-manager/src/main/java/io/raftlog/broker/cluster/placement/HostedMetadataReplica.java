package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.SeedReceiver;
import io.raftlog.broker.storage.SeedSender;
import io.raftlog.metadata.MetadataSeed;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * This node's replica of the metadata group on its Raft host.
 *
 * <p>Thread-safe.
 */
public record HostedMetadataReplica(RaftHost host, DataDirectory directory, UUID groupId, NodeConfig config)
        implements MetadataReplica.Group {
    @Override
    public boolean isOpen() {
        return host.isOpen(groupId);
    }

    @Override
    public boolean exists() {
        return directory.hasRaftLog(groupId);
    }

    @Override
    public boolean wasOpened() {
        return directory.hasData() || host.quarantined().containsKey(groupId);
    }

    @Override
    public boolean isObserver() {
        return directory.isObserver() && !host.quarantined().containsKey(groupId);
    }

    @Override
    public void observe() throws IOException {
        directory.markObserver();
    }

    @Override
    public void setAside() throws IOException {
        directory.markJoined();
        if (directory.hasMetadata()) {
            host.recovery().quarantine(groupId, "its Raft log is missing");
        }
    }

    @Override
    public void discard() throws IOException {
        // Write the "joined" marker first, so that after a crash this node does not restart as a founder.
        directory.markJoined();
        host.removeGroup(groupId);
        directory.discardMetadata();
    }

    @Override
    public void found() throws IOException {
        host.addGroup(groupId, config.foundingNodes());
        // Write the "founded" marker last, so that the node founds the group again if it crashes before this point.
        directory.markFounded();
    }

    @Override
    public void join() throws IOException {
        // Write the "joined" marker first, so that this node does not restart as a founder with an empty log.
        directory.markJoined();
        host.joinGroup(groupId, config.foundingNodes(), config.addresses().raftAdvertised());
    }

    @Override
    public MetadataSeed newSeed() throws IOException {
        return new MetadataSeed(
                groupId,
                new MetadataSnapshotFile(directory.disk(), directory.metadata()),
                new SeedReceiver(CompletableFuture.completedFuture(host.peers().port()), SeedSender.METADATA));
    }

    @Override
    public void join(MetadataSeed seed, List<RaftMember> voters) throws IOException {
        // Delete the "observer" marker first, so that the replica counts as lost if its files are ever missing.
        directory.unmarkObserver();
        host.removeGroup(groupId);
        directory.discardMetadataBesideSnapshot();
        host.joinGroupFromSeed(
                groupId, seed.install().term(), voters, config.addresses().raftAdvertised());
    }
}
