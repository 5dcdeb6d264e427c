package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.LogInspection;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.ratis.RatisGroup;
import io.raftlog.raft.transport.PeerIds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionInfo;

/**
 * One partition on three Raft servers in this JVM, which can be stopped and started one by one.
 *
 * <p>The election timeout is long, so that a loaded machine causes no election. To keep tests fast, this class triggers
 * the heartbeats that carry the commit index, and the election after a leader was stopped.
 */
final class ReplicaCluster implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final long HEARTBEAT_INTERVAL_MS = 25;

    private static final PartitionReplica.Settings SETTINGS = new PartitionReplica.Settings(4 << 20, 4096);

    final PartitionId partition = new PartitionId(PartitionId.toTopicId(new UUID(17, 42L << 32)), 0);

    private final Path directory;
    private final RaftLogPolicy raftLog;
    private final List<RaftMember> members;
    private final Map<Integer, RaftHost> hosts = new ConcurrentSkipListMap<>();
    private final Map<Integer, PartitionReplica> replicas = new ConcurrentSkipListMap<>();
    private final ExecutorService executor = Executors.newFixedThreadPool(2);
    private final Map<Integer, String> quarantined = new TreeMap<>();
    private final ExecutorService seedExecutor = Executors.newFixedThreadPool(3);
    /** The seed source of all replicas. Tests can pause or fail its transfers. */
    final LocalSeeds seeds = new LocalSeeds(this::replica);

    private final List<String> halts = new CopyOnWriteArrayList<>();

    private final ScheduledExecutorService heartbeats = Executors.newSingleThreadScheduledExecutor();
    private Duration electionTimeout = Duration.ofSeconds(15);

    private ReplicaCluster(Path directory, RaftLogPolicy raftLog) {
        this.directory = directory;
        this.raftLog = raftLog;
        this.members = LoopbackMembers.of(3);
    }

    static ReplicaCluster started(Path directory) {
        return started(directory, RaftLogPolicy.DEFAULT);
    }

    static ReplicaCluster started(Path directory, RaftLogPolicy raftLog) {
        var cluster = new ReplicaCluster(directory, raftLog);
        cluster.startAll();
        cluster.heartbeats.scheduleWithFixedDelay(
                cluster::triggerHeartbeats, 0, HEARTBEAT_INTERVAL_MS, TimeUnit.MILLISECONDS);
        return cluster;
    }

    /**
     * Makes the leader send heartbeats, by requesting a read barrier on every replica. The request fails harmlessly on
     * followers.
     */
    private void triggerHeartbeats() {
        for (PartitionReplica replica : replicas.values()) {
            try {
                replica.endOffset();
            } catch (IllegalStateException notOpen) {
                // The replica is being opened or closed.
            }
        }
    }

    /** Restarts all servers with another election timeout. */
    void restartAll(Duration newElectionTimeout) {
        stopAll();
        electionTimeout = newElectionTimeout;
        startAll();
    }

    void startAll() {
        for (int node = 1; node <= 3; node++) {
            start(node);
        }
    }

    void start(int node) {
        try {
            FailStop failStop = (reason, cause) -> halts.add("node " + node + ": " + reason + ": " + cause);
            var config = HostConfigs.of(
                    node, raftDirectory(node), members.get(node - 1).address(), electionTimeout, failStop, raftLog);
            var host = RaftHost.start(config, id -> open(node).machine());
            hosts.put(node, host);
            host.addGroup(partition.asUuid(), members);
        } catch (GroupQuarantinedException e) {
            replicas.remove(node);
            quarantined.put(node, e.reason());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private PartitionReplica open(int node) {
        try {
            var replica = PartitionReplica.open(
                    partition,
                    logDirectory(node),
                    SETTINGS,
                    executor,
                    new PartitionReplica.Seeds(seeds, () -> Long.MAX_VALUE, seedExecutor),
                    PartitionReplica.Observer.NONE);
            replicas.put(node, replica);
            return replica;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The nodes whose replica the start gate has refused, with the reason. */
    Map<Integer, String> quarantined() {
        return quarantined;
    }

    /** The running nodes whose replica has found that its history differs from its leader's. */
    List<Integer> diverged() {
        return hosts.entrySet().stream()
                .filter(host -> host.getValue().activity().diverged().containsKey(partition.asUuid()))
                .map(Map.Entry::getKey)
                .toList();
    }

    Path nodeDirectory(int node) {
        return directory.resolve("node-" + node);
    }

    Path raftDirectory(int node) {
        return directory.resolve("node-" + node + "/raft");
    }

    /** Scrubs a replica, and returns its first problem. */
    Optional<String> scrub(int node) throws IOException {
        ReplicaRepair repair = replica(node).repair();
        for (long offset = 0; offset != LogInspection.END; ) {
            offset = repair.scrub(offset, bytes -> true);
        }
        repair.inspect();
        return repair.inspection().firstProblem();
    }

    Path logDirectory(int node) {
        return directory.resolve("node-" + node + "/log");
    }

    void stop(int node) {
        try {
            replicas.remove(node);
            RaftHost host = hosts.remove(node);
            if (host != null) {
                host.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void stopAll() {
        List.copyOf(hosts.keySet()).forEach(this::stop);
    }

    /** Waits for a leader that accepts appends and that every running replica follows. */
    int awaitLeader() {
        if (followsFormerLeader()) {
            startElection();
        }
        return await().until(this::stableLeader, Optional::isPresent).orElseThrow();
    }

    private boolean followsFormerLeader() {
        List<DivisionInfo> all = replicas.keySet().stream().map(this::info).toList();
        return all.stream().noneMatch(DivisionInfo::isLeader)
                && all.stream().anyMatch(info -> info.getLeaderId() != null);
    }

    /**
     * Starts an election on the replica with the longest log, which can win it. If that replica loses, the election
     * timeout triggers another election.
     */
    void startElection() {
        RaftHost candidate = replicas.keySet().stream()
                .map(hosts::get)
                .max(Comparator.comparingLong(host -> host.position(partition.asUuid())
                        .map(at -> at.last().index())
                        .orElse(-1L)))
                .orElseThrow();
        try {
            candidate.startElection(partition.asUuid());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Optional<Integer> stableLeader() {
        return replicas.keySet().stream()
                .filter(node -> replica(node).status().orElseThrow().writable())
                .filter(leader -> replicas.keySet().stream()
                        .map(this::info)
                        .allMatch(info ->
                                !info.isCandidate() && PeerIds.of(leader).equals(info.getLeaderId())))
                .findFirst();
    }

    private DivisionInfo info(int node) {
        return ((RatisGroup) ((PartitionStateMachine) replica(node).machine()).group()).info();
    }

    int followerOf(int leader) {
        return leader % 3 + 1;
    }

    PartitionReplica replica(int node) {
        PartitionReplica replica = replicas.get(node);
        if (replica == null) {
            throw new IllegalStateException("node " + node + " is stopped");
        }
        return replica;
    }

    AppendResult append(ByteBuffer batch) throws Exception {
        return replica(awaitLeader()).append(batch).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
    }

    void awaitAllAt(long highWatermark) {
        await().untilAsserted(() -> replicas.forEach(
                (node, replica) -> assertThat(replica.status().orElseThrow().highWatermark())
                        .as("high watermark of node %d", node)
                        .isEqualTo(highWatermark)));
    }

    List<String> halts() {
        return halts;
    }

    @Override
    public void close() {
        heartbeats.shutdown();
        stopAll();
        executor.shutdown();
        seedExecutor.shutdown();
    }
}
