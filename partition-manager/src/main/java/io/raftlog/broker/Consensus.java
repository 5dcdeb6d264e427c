package io.raftlog.broker;

import io.raftlog.broker.api.QuorumHandler;
import io.raftlog.broker.cluster.KnownNodes;
import io.raftlog.broker.cluster.MetadataComparison;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.NodeLevels;
import io.raftlog.broker.cluster.feed.FeedReceiver;
import io.raftlog.broker.cluster.feed.FeedSender;
import io.raftlog.broker.cluster.feed.KnownVoters;
import io.raftlog.broker.cluster.leadership.HostGroups;
import io.raftlog.broker.cluster.leadership.HostReplicas;
import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.liveness.ElectionHistory;
import io.raftlog.broker.cluster.liveness.Impairment;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MajorityContact;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.liveness.RaftPortLinks;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.cluster.placement.MembershipReports;
import io.raftlog.broker.cluster.placement.QuarantinedReplicas;
import io.raftlog.broker.cluster.placement.VoterQueries;
import io.raftlog.broker.cluster.recovery.QuarantinedMetadata;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.GroupNames;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.OpenFileGuard;
import io.raftlog.broker.storage.OpenFileLimit;
import io.raftlog.broker.storage.SeedReceiver;
import io.raftlog.broker.storage.SeedSender;
import io.raftlog.broker.storage.SeedThrottle;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.format.Format;
import io.raftlog.log.Throttle;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataLeadership;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.ReplicationQuota;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The consensus components of a node: its Raft groups, including the metadata group, and the failure detector.
 *
 * <p>Thread-safe.
 *
 * @param metadata the metadata group; this node may have no replica of it
 * @param reports reports state changes of the local replicas to the metadata group
 * @param quarantined the replicas that are not opened because they are quarantined
 * @param majority whether this node has contact with a majority of the metadata group
 * @param levels the cluster levels that the nodes support
 */
record Consensus(
        RaftHost host,
        RaftGroups groups,
        HostedMetadataGroup metadata,
        VoterQueries voters,
        MembershipReports reports,
        MetadataFreshness freshness,
        MetadataComparison comparison,
        QuarantinedReplicas quarantined,
        Liveness liveness,
        Impairment impairment,
        ElectionHistory elections,
        MajorityContact majority,
        NodeLevels levels,
        QuorumHandler quorum) {
    /** @param leadership notified when this node gains or loses leadership of the metadata group */
    static Consensus start(NodeContext node, Storage storage, MetadataLeadership leadership) throws NodeStartException {
        NodeConfig config = node.config();
        LatestMetadata images = node.images();
        UUID metadataGroupId = HostedMetadataGroup.groupIdOf(config.clusterId());
        storage.directory().requireOwnGroups(metadataGroupId);
        GroupNames.LOG.setMetadataGroup(metadataGroupId);
        images.listen(GroupNames.LOG::update);
        // The state machine is replaced whenever this node gets a new replica of the metadata.
        var machine = new AtomicReference<@Nullable MetadataStateMachine>();
        var known =
                new KnownVoters(storage.directory().disk(), storage.directory().root());
        var comparison = new MetadataComparison(config.nodeId());
        images.trustIf(comparison::isTrusted);
        RaftHost host = startRaft(node, storage, metadataGroupId, leadership, known, machine, comparison);
        QuarantinedMetadata.recallNodes(host, metadataGroupId, storage.directory(), known);
        MetadataFreshness freshness =
                new MetadataFreshness(() -> images.latest().version(), System::nanoTime);
        Liveness liveness = watchPeers(node, host, metadataGroupId, freshness);
        var elections = new ElectionHistory(metadataGroupId, liveness::peers, node.clock(), node.meter());
        host.activity().onElectionWon(elections::add);
        RaftGroups groups = new HostGroups(
                host,
                config.addresses().raftAdvertised(),
                new OpenFileGuard(OpenFileLimit::now, System::nanoTime),
                id -> id != config.nodeId() && liveness.mayLead(id),
                (group, id) -> liveness.conditionOf(id).damaged().stream()
                        .anyMatch(damaged -> damaged.asUuid().equals(group)));
        QuarantinedReplicas quarantined = new QuarantinedReplicas(
                config.nodeId(), storage.directory().raft(), metadataGroupId, groups, images::latest);
        node.notices().add(quarantined::notices);
        node.notices().add(() -> NodeNotices.staleMetadata(config.nodeId(), freshness));
        PeerPort port = host.peers().port();
        HostedMetadataGroup metadata = new HostedMetadataGroup(
                host,
                metadataGroupId,
                storage.generation().contacts(config.foundingNodes()),
                images,
                known,
                node.resources()
                        .add(new FeedReceiver(
                                config.nodeId(), port, images, known, liveness::suspects, System::nanoTime)),
                MetadataGroup.TIMEOUT);
        var voters = new VoterQueries(config.nodeId(), metadata, liveness::mayLead, System::nanoTime);
        node.resources().add(voters.serve());
        var feed = new FeedSender(
                () -> Optional.ofNullable(machine.get())
                        .filter(open -> metadata.hasVoter(config.nodeId()) && images.isTrusted()),
                metadata::replicaLeaderId);
        node.resources().add(port.serveStreams(FeedSender.METHOD, feed));
        return new Consensus(
                host,
                groups,
                metadata,
                voters,
                new MembershipReports(metadata, images),
                freshness,
                comparison,
                quarantined,
                liveness,
                new Impairment(config.nodeId()),
                elections,
                new MajorityContact(config.nodeId(), metadata::voters, liveness::peers),
                new NodeLevels(id -> id == config.nodeId() ? Format.NEWEST_LEVEL : liveness.newestLevel(id)),
                new QuorumHandler(
                        () -> groups.status(metadataGroupId),
                        () -> groups.membership(metadataGroupId),
                        metadata::leaderId,
                        voters::observers,
                        port));
    }

    /** The partitions whose groups have applied commands lately. Some may have been closed since. */
    Set<PartitionId> busyPartitions() {
        return host.activity().busy().stream()
                .filter(group -> !group.equals(metadata.groupId()))
                .map(PartitionId::fromUuid)
                .collect(Collectors.toSet());
    }

    private static Liveness watchPeers(
            NodeContext node, RaftHost host, UUID metadataGroupId, MetadataFreshness freshness) {
        PeerPort port = host.peers().port();
        NodeConfig config = node.config();
        Liveness liveness = node.resources()
                .add(new Liveness(
                        config.nodeId(),
                        config.timing().liveness(),
                        new HostReplicas(host, metadataGroupId),
                        new RaftPortLinks(port, config.timing().liveness()),
                        node.clock(),
                        freshness));
        Consumer<MetadataImage> watch = image -> {
            image.nodes().forEach((id, known) -> port.addNode(new RaftMember(id, known.raftAddress())));
            node.budgets().admitPeers(image.nodes().size() - 1);
            liveness.watch(image.nodes().keySet());
        };
        node.images().listen(watch);
        watch.accept(node.images().latest());
        return liveness;
    }

    private static RaftHost startRaft(
            NodeContext node,
            Storage storage,
            UUID metadataGroupId,
            MetadataLeadership leadership,
            KnownVoters voters,
            AtomicReference<@Nullable MetadataStateMachine> metadata,
            MetadataComparison comparison)
            throws NodeStartException {
        NodeConfig config = node.config();
        RaftHost host = Listeners.raft(
                new RaftHost.Config(
                        config.nodeId(),
                        storage.directory().disk(),
                        storage.directory().raft(),
                        config.addresses().raftListen(),
                        node.budgets(),
                        config.addresses().routes(),
                        config.timing().election(),
                        storage.failStop(),
                        config.storage().raftLog(),
                        () -> node.images().latest().level(),
                        new KnownNodes(
                                config.clusterId(),
                                metadataGroupId,
                                storage.generation().contacts(config.foundingNodes()),
                                voters,
                                node.images()::latest,
                                storage.founding(),
                                storage.generation(),
                                storage.epochs(),
                                node.security()),
                        EventLoops.countFor(Runtime.getRuntime().availableProcessors())),
                groupId -> {
                    if (!groupId.equals(metadataGroupId)) {
                        return storage.replicas().open(PartitionId.fromUuid(groupId));
                    }
                    MetadataStateMachine opened = openMetadata(node, storage.directory(), groupId, leadership);
                    metadata.set(opened);
                    return opened;
                });
        node.resources().add(host);
        host.prefer(metadataGroupId);
        host.holdElections();
        host.activity().onInSyncChange(storage.replicas().led()::invalidate);
        host.activity().onLeadershipChange(group -> storage.replicas().led().invalidate());
        node.monitoring().ifPresent(monitoring -> host.onJournalForce(monitoring.metrics()::forced));
        storage.replicas().serveAllBut(host.quarantined().keySet());
        node.peerPort().complete(host.peers().port());
        serveSeeds(node, host.peers().port(), storage.replicas(), (groupId, atLeastIndex) -> {
            MetadataStateMachine machine = metadata.get();
            if (machine == null
                    || !groupId.equals(metadataGroupId)
                    || host.status(groupId).isEmpty()) {
                throw new SeedUnavailableException("this node has no replica of group " + groupId);
            }
            // A node that is not compared yet must offer its state, because the comparison may need the seeded node's
            // vote.
            if (comparison.isOutvoted()) {
                throw new SeedUnavailableException("the metadata of this node has diverged");
            }
            return machine.offerSeed(atLeastIndex);
        });
        return host;
    }

    private static void serveSeeds(NodeContext node, PeerPort port, SeedOffers partitions, SeedOffers metadata) {
        var throttle = new Throttle(node.config().limits().seedBytesPerSecond());
        var quota = new SeedThrottle(ReplicationQuota.LEADER, node.config().nodeId(), node.images()::latest);
        var sender = new SeedSender(
                partitions,
                group -> bytes -> quota.of(group).acquire(bytes) && throttle.acquire(bytes),
                group -> ReplicationQuota.mayThrottle(node.images().latest(), PartitionId.fromUuid(group)));
        node.resources().add(port.serveStreams(SeedSender.PARTITIONS, sender));
        node.resources().add(port.serveStreams(SeedSender.METADATA, new SeedSender(metadata)));
    }

    private static MetadataStateMachine openMetadata(
            NodeContext node, DataDirectory directory, UUID groupId, MetadataLeadership leadership) {
        try {
            return MetadataStateMachine.restore(
                    groupId,
                    node.images(),
                    new MetadataSnapshotFile(directory.disk(), directory.metadata()),
                    new SeedReceiver(node.peerPort(), SeedSender.METADATA),
                    leadership);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open the metadata in " + directory.metadata(), e);
        }
    }
}
