package io.raftlog.tools.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The volumes of a stopped cluster with empty topics. All histories with as many nodes and founders begin with a copy of them.
 *
 * <p>Immutable.
 */
record NewCluster(List<PartitionId> partitions, Map<Integer, Map<Path, byte[]>> volumes) {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** In its first seconds, a replica that has lost its files looks new. */
    private static final Duration AGE = Duration.ofSeconds(3);

    private static final Map<History.Setup, NewCluster> BY_SETUP = new HashMap<>();

    static synchronized NewCluster of(History.Setup like, Path folder) throws IOException {
        var setup = new History.Setup(like.nodes(), 0, 300)
                .with(like.origin() == History.Origin.GROWN_AS_GUIDED ? History.Origin.GROWN : like.origin());
        NewCluster cluster = BY_SETUP.get(setup);
        if (cluster == null) {
            cluster = create(setup, folder);
            BY_SETUP.put(setup, cluster);
        }
        return cluster;
    }

    private static NewCluster create(History.Setup setup, Path folder) throws IOException {
        try (var machines = new Machines(folder, setup, 0, Map.of(), Machines.Listener.FAILING)) {
            for (int nodeId : machines.ids()) {
                machines.start(nodeId);
            }
            List<PartitionId> partitions = new ArrayList<>();
            awaitReady(machines, 0);
            assertThat(machines.await(TIMEOUT, () -> voters(machines) == setup.voters()))
                    .as("the new cluster has all its voters")
                    .isTrue();
            for (int partition = 0; partition < History.PARTITIONS; partition++) {
                partitions.add(createTopic(machines, partition, setup.voters()));
            }
            awaitReady(machines, History.PARTITIONS);
            machines.pass(AGE);
            Map<Integer, Map<Path, byte[]>> volumes = new HashMap<>();
            for (int nodeId : machines.ids()) {
                machines.stop(nodeId, true);
                volumes.put(nodeId, machines.volume(nodeId).read(Volume.View.WRITTEN_BACK));
            }
            return new NewCluster(partitions, volumes);
        }
    }

    private static long voters(Machines machines) {
        return Objects.requireNonNull(machines.running().get(1))
                .call(ClusterGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                .stream()
                .flatMap(metadata -> metadata.getNodesList().stream())
                .filter(NodeInfo::getVoter)
                .count();
    }

    /** Waits until all nodes are ready, and lead this many partitions. */
    static void awaitReady(Machines machines, int leaders) throws IOException {
        assertThat(machines.await(TIMEOUT, () -> {
                    List<GetNodeStatusResponse> ready = machines.running().values().stream()
                            .flatMap(node -> node
                                    .call(
                                            ClusterGrpc.getGetNodeStatusMethod(),
                                            GetNodeStatusRequest.getDefaultInstance())
                                    .stream())
                            .filter(GetNodeStatusResponse::getReady)
                            .toList();
                    return ready.size() == machines.ids().size()
                            && ready.stream()
                                            .flatMap(status -> status.getReplicasList().stream())
                                            .filter(ReplicaStatus::getWritable)
                                            .count()
                                    == leaders;
                }))
                .as("the new cluster is ready")
                .isTrue();
    }

    private static PartitionId createTopic(Machines machines, int partition, int replicas) throws IOException {
        String name = History.topicOf(partition);
        var create = CreateTopicRequest.newBuilder()
                .setName(name)
                .setPartitions(1)
                .setReplicationFactor(replicas)
                .putConfigs("cleanup.policy", partition == History.COMPACTED ? "compact" : "delete")
                // One partition keeps writing to its first segment.
                .putConfigs("segment.ms", partition == 0 ? "3600000" : "500")
                .build();
        List<PartitionId> created = new ArrayList<>();
        machines.await(TIMEOUT, () -> {
            NodeProcess node = Objects.requireNonNull(machines.running().get(1));
            node.call(ClusterGrpc.getCreateTopicMethod(), create);
            node.partitionOf(name).ifPresent(created::add);
            return !created.isEmpty();
        });
        return created.get(0);
    }
}
