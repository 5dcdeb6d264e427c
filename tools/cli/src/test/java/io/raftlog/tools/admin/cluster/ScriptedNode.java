package io.raftlog.tools.admin.cluster;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.QuarantinedReplica;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/** Builds the report of a node. */
public final class ScriptedNode {
    /** A follower with a larger lag is reported as out of sync. */
    static final long MAX_NORMAL_LAG = 100;

    private final int id;
    private final List<ReplicaStatus> replicas = new ArrayList<>();
    private final List<NodeStatus.Peer> peers = new ArrayList<>();
    private final List<QuarantinedReplica> quarantined = new ArrayList<>();
    private final List<Election> elections = new ArrayList<>();
    private List<ReplicaStatus.Follower> followers = List.of();
    private Optional<NodeStatus.MetadataReplica> metadata = Optional.empty();
    private String version = "0.1.0";
    private boolean voter = true;
    private boolean silent;
    private boolean ready = true;
    private long metadataVersion = 40;

    private ScriptedNode(int id) {
        this.id = id;
    }

    public static ScriptedNode node(int id) {
        return new ScriptedNode(id);
    }

    public static Topic topic(String name, int partitions, Integer... replicas) {
        return new Topic(
                name,
                new UUID(name.hashCode(), 0),
                replicas.length,
                IntStream.range(0, partitions)
                        .mapToObj(index -> new Topic.Partition(index, OptionalInt.empty(), 0, List.of(replicas)))
                        .toList(),
                Map.of(),
                Map.of(),
                Optional.empty());
    }

    ScriptedNode version(String version) {
        this.version = version;
        return this;
    }

    public ScriptedNode observer() {
        voter = false;
        return this;
    }

    public ScriptedNode silent(boolean silent) {
        this.silent = silent;
        return this;
    }

    public ScriptedNode starting() {
        ready = false;
        return this;
    }

    public ScriptedNode metadataVersion(long version) {
        metadataVersion = version;
        return this;
    }

    public ScriptedNode suspects(int peer) {
        peers.add(new NodeStatus.Peer(peer, true, Duration.ofSeconds(3), "no heartbeat"));
        return this;
    }

    /** Sets the lag of a follower in the replicas that are added after this call. */
    public ScriptedNode behind(int follower, long entries) {
        followers = List.of(new ReplicaStatus.Follower(follower, entries, Duration.ZERO, entries <= MAX_NORMAL_LAG));
        return this;
    }

    public ScriptedNode metadata(int leader, int term) {
        metadata = Optional.of(new NodeStatus.MetadataReplica(OptionalInt.of(leader), term, 40, followers));
        return this;
    }

    public ScriptedNode replica(Topic topic, int partition, int leader, int term) {
        replicas.add(new ReplicaStatus(
                new PartitionId(topic.id(), partition),
                Optional.of(new TopicPartition(topic.name(), partition)),
                leader == id,
                leader == id,
                OptionalInt.of(leader),
                term,
                0,
                10,
                10,
                1_000,
                followers));
        return this;
    }

    public ScriptedNode quarantined(Topic topic, int partition) {
        quarantined.add(new QuarantinedReplica(new PartitionId(topic.id(), partition), Optional.empty(), "short log"));
        return this;
    }

    /** @param formerLeader 0 for none */
    public ScriptedNode won(
            Topic topic, int partition, int term, Election.Cause cause, int formerLeader, Instant time) {
        elections.add(new Election(
                Optional.of(new PartitionId(topic.id(), partition)),
                Optional.of(new TopicPartition(topic.name(), partition)),
                term,
                time,
                cause,
                id,
                formerLeader == 0 ? OptionalInt.empty() : OptionalInt.of(formerLeader),
                cause == Election.Cause.FAILOVER ? Optional.of(Duration.ofMillis(200 + partition)) : Optional.empty()));
        return this;
    }

    public ClusterDescription.Node member() {
        return new ClusterDescription.Node(
                id,
                new NodeAddress("127.0.0.1", 9400 + id),
                silent ? Optional.empty() : Optional.of(status()),
                silent ? "refused" : "",
                /* rack= */ "",
                voter,
                Optional.empty());
    }

    public NodeStatus status() {
        return new NodeStatus(
                id,
                "c1",
                version,
                Duration.ofHours(1),
                4711,
                ready,
                OptionalInt.empty(),
                replicas,
                List.of(),
                peers,
                quarantined,
                1,
                1,
                1 << 30,
                "17.0.15",
                metadataVersion,
                metadata,
                elections,
                new NodeStatus.Disk(1 << 20, 1 << 30));
    }
}
