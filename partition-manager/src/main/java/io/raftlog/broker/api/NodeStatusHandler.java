package io.raftlog.broker.api;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LocalPartitions;
import io.raftlog.format.Format;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.RemoteStatus;
import io.raftlog.protocol.Severity;
import io.raftlog.protocol.v1.Election;
import io.raftlog.protocol.v1.FollowerStatus;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Describes this node and its replicas.
 *
 * <p>Thread-safe.
 */
public final class NodeStatusHandler {
    /** The part of the status that does not change while the node runs. */
    public record Identity(int nodeId, String clusterId, String version, long pid) {}

    /** The free space and the size of the file system that has the data directory. */
    public record Disk(long freeBytes, long totalBytes) {}

    private final Identity identity;
    private final LocalPartitions partitions;
    private final MetadataAccess metadata;
    private final BooleanSupplier ready;
    private final Supplier<List<StatusNotice>> notices;
    private final Supplier<List<PeerHealth>> peers;
    private final Supplier<Map<PartitionId, String>> quarantined;
    private final Supplier<Optional<RaftGroupStatus>> metadataReplica;
    private final Supplier<List<Election>> elections;
    private final Supplier<Disk> disk;
    private final InstantSource clock;
    private final Instant startedAt;

    public NodeStatusHandler(
            Identity identity,
            LocalPartitions partitions,
            MetadataAccess metadata,
            BooleanSupplier ready,
            Supplier<List<StatusNotice>> notices,
            Supplier<List<PeerHealth>> peers,
            Supplier<Map<PartitionId, String>> quarantined,
            Supplier<Optional<RaftGroupStatus>> metadataReplica,
            Supplier<List<Election>> elections,
            Supplier<Disk> disk,
            InstantSource clock) {
        this.identity = identity;
        this.partitions = partitions;
        this.metadata = metadata;
        this.ready = ready;
        this.notices = notices;
        this.peers = peers;
        this.quarantined = quarantined;
        this.metadataReplica = metadataReplica;
        this.elections = elections;
        this.disk = disk;
        this.clock = clock;
        this.startedAt = clock.instant();
    }

    /** If the request names a topic, the response has only what a caller who may describe that topic may know. */
    public GetNodeStatusResponse handle(GetNodeStatusRequest request) {
        GetNodeStatusResponse all = handle();
        ByteString topicId = request.getTopicId();
        return topicId.isEmpty()
                ? all
                : GetNodeStatusResponse.newBuilder()
                        .setNodeId(all.getNodeId())
                        .setClusterId(all.getClusterId())
                        .addAllReplicas(all.getReplicasList().stream()
                                .filter(replica ->
                                        replica.getPartition().getTopicId().equals(topicId))
                                .toList())
                        .addAllQuarantined(all.getQuarantinedList().stream()
                                .filter(replica ->
                                        replica.getPartition().getTopicId().equals(topicId))
                                .toList())
                        .build();
    }

    public GetNodeStatusResponse handle() {
        Disk space = disk.get();
        var response = GetNodeStatusResponse.newBuilder()
                .setNodeId(identity.nodeId())
                .setClusterId(identity.clusterId())
                .setVersion(identity.version())
                .setUptimeMs(Duration.between(startedAt, clock.instant()).toMillis())
                .setPid(identity.pid())
                .setReady(ready.getAsBoolean())
                .setMetadataLeaderId(metadata.leaderId())
                .setMetadataVersion(metadata.image().version())
                .setClusterLevel(metadata.image().level())
                .setNewestLevel(Format.NEWEST_LEVEL)
                .setMaxHeapBytes(Runtime.getRuntime().maxMemory())
                .setJavaVersion(System.getProperty("java.version"))
                .setDiskFreeBytes(space.freeBytes())
                .setDiskTotalBytes(space.totalBytes())
                .addAllElections(elections.get());
        metadataReplica
                .get()
                .ifPresent(group -> response.getMetadataReplicaBuilder()
                        .setLeaderId(group.leaderId())
                        .setTerm(group.term())
                        .setCommitIndex(group.commitIndex())
                        .addAllFollowers(followers(group.followers())));
        partitions.all().stream()
                .sorted(Comparator.comparing(LocalPartition::id))
                .forEach(partition -> partition
                        .status()
                        .ifPresent(status ->
                                response.addReplicas(replica(partition.id(), status, partition.remoteStatus()))));
        for (StatusNotice notice : notices.get()) {
            response.addNoticesBuilder()
                    .setCode(notice.code().id())
                    .setMessage(notice.message())
                    .setHint(notice.hint())
                    .setOver(notice.severity() == Severity.RESOLVED)
                    .setWarning(notice.severity() == Severity.WARNING);
        }
        for (PeerHealth peer : peers.get()) {
            response.addPeersBuilder()
                    .setNodeId(peer.nodeId())
                    .setSuspected(peer.state() == PeerHealth.State.SUSPECTED)
                    .setHeartbeatAgeMs(peer.heartbeatAgeMs())
                    .setReason(peer.reason());
        }
        quarantined
                .get()
                .forEach((partition, reason) -> response.addQuarantinedBuilder()
                        .setPartition(Protos.partitionId(partition))
                        .setReason(reason));
        return response.build();
    }

    private static ReplicaStatus.Builder replica(PartitionId id, PartitionReplica.Status status, RemoteStatus remote) {
        return ReplicaStatus.newBuilder()
                .setPartition(Protos.partitionId(id))
                .setLeader(status.leader())
                .setWritable(status.writable())
                .setLeaderId(status.leaderId())
                .setLeaderEpoch(status.leaderEpoch())
                .setLogStartOffset(status.logStartOffset())
                .setHighWatermark(status.highWatermark())
                .setLogEndOffset(status.logEndOffset())
                .setSizeBytes(status.sizeBytes())
                .setRemoteBytes(remote.remoteBytes())
                .setPendingUploadBytes(remote.pendingBytes())
                .addAllFollowers(followers(status.followers()));
    }

    private static List<FollowerStatus> followers(List<RaftGroupStatus.Follower> followers) {
        return followers.stream()
                .map(follower -> FollowerStatus.newBuilder()
                        .setNodeId(follower.nodeId())
                        .setEntriesBehind(follower.entriesBehind())
                        .setLastContactMs(follower.lastContactMs())
                        .setInSync(follower.inSync())
                        .build())
                .toList();
    }
}
