package io.raftlog.broker;

import io.raftlog.broker.api.QuorumHandler;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.cluster.leadership.HostGroups;
import io.raftlog.broker.cluster.leadership.HostReplicas;
import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.cluster.placement.MembershipReports;
import io.raftlog.broker.cluster.placement.MetadataVoterStatus;
import io.raftlog.broker.cluster.placement.QuarantinedReplicas;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.listener.peer.GrpcPeers;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.format.Format;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataLeadership;
import io.raftlog.metadata.MetadataMembers;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The middle layer of a node: its Raft groups, including the metadata group, and the failure detector.
 *
 * <p>Thread-safe.
 *
 * @param metadata the metadata group; this node may have no replica of it
 * @param reports sends changes of this node's replicas to the metadata group
 * @param quarantined the replicas that are not opened because they are quarantined
 * @param levels the cluster levels that the nodes support
 */
record Consensus(
        RaftHost host,
        RaftGroups groups,
        HostedMetadataGroup metadata,
        MembershipReports reports,
        MetadataFreshness freshness,
        QuarantinedReplicas quarantined,
        Liveness liveness,
        NodeLevels levels,
        QuorumHandler quorum) {
    /** @param leadership notified when this node gains or loses leadership of the metadata group */
    static Consensus start(NodeContext node, Storage storage, MetadataLeadership leadership) throws NodeStartException {
        NodeConfig config = node.config();
        LatestMetadata images = node.images();
        UUID metadataGroupId = HostedMetadataGroup.groupIdOf(config.clusterId());
        RaftHost host = node.resources().add(startRaft(node, storage, metadataGroupId, leadership));
        storage.replicas().serveAllBut(host.quarantined().keySet());
        MetadataFreshness freshness =
                new MetadataFreshness(() -> images.latest().version(), System::nanoTime);
        GrpcPeers peers = new GrpcPeers(
                config.clusterId(),
                config.nodeId(),
                config.addresses().routes(),
                node.threads().timer());
        Liveness liveness = watchPeers(node, host, peers, metadataGroupId, freshness);
        RaftGroups groups = new HostGroups(
                host, config.addresses().raftAdvertised(), id -> id != config.nodeId() && liveness.mayLead(id));
        QuarantinedReplicas quarantined = new QuarantinedReplicas(
                config.nodeId(), storage.directory().raft(), metadataGroupId, groups, images::latest);
        node.notices().add(quarantined::notices);
        node.notices().add(() -> NodeNotices.staleMetadata(config.nodeId(), freshness));
        node.notices().add(new MetadataVoterStatus(config.nodeId(), metadataGroupId, groups, images::latest)::notices);
        HostedMetadataGroup metadata = new HostedMetadataGroup(
                host, metadataGroupId, config.foundingNodes(), images::latest, MetadataGroup.TIMEOUT);
        return new Consensus(
                host,
                groups,
                metadata,
                new MembershipReports(metadata),
                freshness,
                quarantined,
                liveness,
                new NodeLevels(id -> id == config.nodeId() ? Format.NEWEST_LEVEL : liveness.newestLevel(id)),
                new QuorumHandler(
                        () -> groups.status(metadataGroupId),
                        () -> groups.membership(metadataGroupId),
                        peers::describeQuorum));
    }

    private static Liveness watchPeers(
            NodeContext node, RaftHost host, GrpcPeers peers, UUID metadataGroupId, MetadataFreshness freshness) {
        NodeConfig config = node.config();
        Liveness liveness = node.resources()
                .add(new Liveness(
                        config.nodeId(),
                        config.timing().liveness(),
                        new HostReplicas(host, metadataGroupId),
                        peers,
                        node.clock(),
                        freshness));
        node.monitoring()
                .ifPresent(monitoring -> monitoring
                        .metrics()
                        .watchLeaders(partition -> liveness.leaders()
                                .find(partition)
                                .filter(former -> liveness.suspects(former.nodeId()))
                                .isPresent()));
        // Raft's transport notices a dead process earlier than the heartbeat stream does.
        host.peers().onUnreachable(gone -> liveness.refused(gone, "its process has ended"));
        node.images().listen(image -> liveness.watch(addresses(image)));
        liveness.watch(addresses(node.images().latest()));
        return liveness;
    }

    private static Map<Integer, NodeAddress> addresses(MetadataImage image) {
        return image.nodes().values().stream()
                .collect(Collectors.toMap(RegisteredNode::nodeId, RegisteredNode::clientAddress));
    }

    private static RaftHost startRaft(
            NodeContext node, Storage storage, UUID metadataGroupId, MetadataLeadership leadership)
            throws NodeStartException {
        NodeConfig config = node.config();
        var started = new CompletableFuture<RaftHost>();
        MetadataMembers members =
                nodeId -> started.thenCompose(raft -> raft.fetchState(metadataGroupId, nodeId, MetadataGroup.TIMEOUT));
        RaftHost host = Listeners.raft(
                new RaftHost.Config(
                        config.nodeId(),
                        storage.directory().raft(),
                        config.addresses().raftListen(),
                        config.addresses().routes(),
                        config.timing().election(),
                        storage.failStop(),
                        config.storage().raftLog(),
                        () -> node.images().latest().level()),
                groupId -> groupId.equals(metadataGroupId)
                        ? openMetadata(storage.directory(), node.images(), members, leadership)
                        : storage.replicas().open(PartitionId.fromUuid(groupId)));
        host.prefer(metadataGroupId);
        started.complete(host);
        return host;
    }

    private static MetadataStateMachine openMetadata(
            DataDirectory directory, LatestMetadata images, MetadataMembers members, MetadataLeadership leadership) {
        try {
            return MetadataStateMachine.restore(
                    images, new MetadataSnapshotFile(new LocalDisk(), directory.metadata()), members, leadership);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open the metadata in " + directory.metadata(), e);
        }
    }
}
