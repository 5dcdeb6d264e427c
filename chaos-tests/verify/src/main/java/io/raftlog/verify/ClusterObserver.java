package io.raftlog.verify;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.metadata.TieringConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.cluster.HealthView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/**
 * Queries the health and the leaders of a cluster through raftlog's admin API.
 *
 * <p>Confined to one thread.
 */
final class ClusterObserver implements ClusterHealth {
    /** While clients are writing, a replica counts as caught up if it lags by at most this many Raft entries. */
    private static final long MAX_ENTRIES_BEHIND = 64;

    private static final int REQUEST_TIMEOUT_SECONDS = 10;
    private static final Set<ErrorCode> UNRECOVERED =
            Set.of(ErrorCode.NOT_READY, ErrorCode.CATCHING_UP, ErrorCode.NODE_IMPAIRED, ErrorCode.REPLICA_DIVERGED);

    private final RaftlogClient client;
    private final WorkloadPlan workload;

    ClusterObserver(ClientConfig config, WorkloadPlan workload) {
        this.client = RaftlogClient.connect(config);
        this.workload = workload;
    }

    /** The leader of a partition, if it is known. */
    Optional<Integer> leaderOf(int partition) throws InterruptedException {
        return await(client.admin().listTopics())
                .flatMap(topics -> topics.stream()
                        .filter(found -> found.name().equals(workload.topic()))
                        .findFirst())
                .map(found -> found.partitions().get(partition))
                .map(Topic.Partition::leader)
                .filter(leader -> leader.isPresent())
                .map(leader -> leader.getAsInt());
    }

    Optional<Integer> metadataLeader() throws InterruptedException {
        return await(client.admin().describeCluster())
                .map(ClusterDescription::metadataLeader)
                .filter(leader -> leader.isPresent())
                .map(leader -> leader.getAsInt());
    }

    @Override
    public List<String> problems(boolean idle) throws InterruptedException {
        Optional<ClusterDescription> cluster = await(client.admin().describeCluster());
        if (cluster.isEmpty()) {
            return List.of("the request for the cluster's status failed");
        }
        List<String> problems = new ArrayList<>();
        List<ReplicaStatus> replicas = new ArrayList<>();
        for (ClusterDescription.Node node : cluster.get().nodes()) {
            if (node.status().isEmpty()) {
                problems.add("node " + node.nodeId() + " does not respond: " + node.unreachable());
                continue;
            }
            NodeStatus status = node.status().get();
            if (!status.ready()) {
                problems.add("node " + node.nodeId() + " is not ready");
            }
            status.peers().stream()
                    .filter(NodeStatus.Peer::suspected)
                    .forEach(peer -> problems.add("node " + node.nodeId() + " suspects node " + peer.nodeId()));
            status.quarantined()
                    .forEach(replica ->
                            problems.add("node " + node.nodeId() + " has a quarantined replica: " + replica));
            status.notices().stream()
                    .filter(notice -> UNRECOVERED.contains(notice.code()))
                    .forEach(notice -> problems.add(notice.message()));
            replicas.addAll(status.replicas());
        }
        problems.addAll(await(client.admin().placement().describe())
                .map(placement -> placement.moves().stream()
                        .map(move -> "a replica of " + move.partition() + " is moving: " + move.phase())
                        .toList())
                .orElse(List.of("the request for the replica moves failed")));

        await(client.admin().listTopics()).orElse(List.of()).stream()
                .filter(found -> workload.topics().stream().anyMatch(plan -> plan.isOwnName(found.name())))
                .forEach(found -> found.partitions()
                        .forEach(partition -> problemsOf(found.name(), partition, replicas, idle, problems)));
        if (idle && workload.copiers() > 0) {
            problems.addAll(unfinishedTransactions());
        }
        return List.copyOf(problems);
    }

    /**
     * Returns how {@code cluster health} is wrong, if it passes although a replica lacks records. It compares each replica's own
     * end offset with what the clients have seen, and so does not rely on the leaders.
     *
     * @param required how many records every replica of a partition must have
     */
    Optional<String> falseHealth(IntToLongFunction required) throws InterruptedException {
        long[] records =
                IntStream.range(0, workload.partitions()).mapToLong(required).toArray();
        Optional<ClusterDescription> cluster = await(client.admin().describeCluster());
        Optional<List<Topic>> topics = await(client.admin().listTopics());
        if (cluster.isEmpty()
                || topics.isEmpty()
                || !HealthView.of(cluster.get(), topics.get()).healthy()) {
            return Optional.empty();
        }
        for (int partition = 0; partition < records.length; partition++) {
            var name = new TopicPartition(workload.topic(), partition);
            long complete = cluster.get().nodes().stream()
                    .flatMap(node -> node.status().stream())
                    .flatMap(status -> status.replicas().stream())
                    .filter(replica -> replica.topicPartition().equals(Optional.of(name))
                            && replica.logEndOffset() >= records[name.partition()])
                    .count();
            if (complete < workload.replicationFactor()) {
                return Optional.of("the cluster was called healthy, but only " + complete + " replicas of " + name
                        + " had " + records[partition] + " records; ");
            }
        }
        return Optional.empty();
    }

    /** Returns the cleanup mode of each partition, keyed by its directory name. Returns empty if the request fails. */
    Optional<Map<String, ReplicaComparison.Cleanup>> partitions() throws InterruptedException {
        return await(client.admin().listTopics()).map(topics -> {
            Map<String, ReplicaComparison.Cleanup> partitions = new HashMap<>();
            topics.forEach(topic -> topic.partitions()
                    .forEach(partition -> partitions.put(
                            new PartitionId(topic.id(), partition.partition())
                                    .asUuid()
                                    .toString(),
                            cleanup(topic))));
            return partitions;
        });
    }

    /** Describes the run's tiered topics whose leaders have as much on their disks as in the bucket. */
    List<String> tieredTopicsOnDisk() throws InterruptedException {
        List<String> problems = new ArrayList<>();
        for (WorkloadPlan plan : workload.topics()) {
            await(client.admin().describeTopic(plan.topic()))
                    .filter(topic -> TieringConfigs.isTiered(topic.topic().effectiveConfigs()))
                    .filter(topic -> topic.partitions().stream()
                            .flatMap(partition -> partition.leaderStatus().stream())
                            .noneMatch(leader -> leader.remoteBytes() > leader.sizeBytes()))
                    .ifPresent(topic -> problems.add(
                            "the tiered topic " + plan.topic() + " has no records that are only in the bucket"));
        }
        return problems;
    }

    private ReplicaComparison.Cleanup cleanup(Topic topic) {
        if (topic.configs().getOrDefault("cleanup.policy", "").contains("compact")) {
            return ReplicaComparison.Cleanup.COMPACTION;
        }
        boolean keepsAll =
                workload.topics().stream().anyMatch(plan -> plan.topic().equals(topic.name()));
        return keepsAll && !TieringConfigs.isTiered(topic.effectiveConfigs())
                ? ReplicaComparison.Cleanup.NONE
                : ReplicaComparison.Cleanup.DELETION;
    }

    /** Describes the run's unfinished transactions, which block {@code read_committed} consumers. */
    private List<String> unfinishedTransactions() throws InterruptedException {
        return await(client.admin().listTransactions())
                .map(transactions -> transactions.stream()
                        .filter(transaction -> workload.isOwn(transaction.id()))
                        .map(transaction -> "transaction " + transaction.id() + " is " + transaction.state())
                        .toList())
                .orElse(List.of("the request for the list of transactions failed"));
    }

    private void problemsOf(
            String topic, Topic.Partition partition, List<ReplicaStatus> all, boolean idle, List<String> problems) {
        String name = topic + "/" + partition.partition();
        List<ReplicaStatus> replicas = all.stream()
                .filter(replica -> replica.topicPartition()
                        .filter(is -> is.topic().equals(topic) && is.partition() == partition.partition())
                        .isPresent())
                .toList();
        Optional<ReplicaStatus> leader =
                replicas.stream().filter(ReplicaStatus::writable).findFirst();
        if (leader.isEmpty()) {
            problems.add(name + " has no leader that accepts records");
        } else if (replicas.size()
                < Math.min(workload.replicationFactor(), partition.replicas().size())) {
            problems.add(name + " has " + replicas.size() + " replicas open");
        } else if (leader.get().followers().size() < partition.replicas().size() - 1) {
            problems.add(name + " has a replica that is being rebuilt");
        } else if (leader.get().followers().stream()
                .anyMatch(each -> each.entriesBehind() > (idle ? 0 : MAX_ENTRIES_BEHIND))) {
            problems.add(name + " has replicas that are behind");
        } else if (idle
                && replicas.stream()
                        .anyMatch(each -> each.logEndOffset() != leader.get().highWatermark()
                                || each.highWatermark() != leader.get().highWatermark())) {
            problems.add(name + " has replicas with different end offsets");
        }
    }

    /** Waits for the response; returns empty if the request failed or timed out. */
    private static <T> Optional<T> await(CompletableFuture<T> response) throws InterruptedException {
        try {
            return Optional.of(response.get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        } catch (ExecutionException | TimeoutException | RaftlogException e) {
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
