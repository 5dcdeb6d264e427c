package io.raftlog.tools.cluster;

import io.raftlog.broker.config.FoundingNodes;
import io.raftlog.protocol.DefaultPorts;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Assigns ids and ports to the nodes of a local cluster. The ports are free when they are chosen, and increase with the
 * node ids.
 */
final class ClusterPlan {
    /** With more nodes, the HTTP ports would reach the Raft ports. */
    static final int MAX_NODES = 20;

    private static final int RAFT_PORT_OFFSET = DefaultPorts.RAFT - DefaultPorts.CLIENT;
    /**
     * How far the Kafka ports lie below the client ports. The default client port 9401 gives Kafka's default port 9092.
     */
    private static final int KAFKA_PORT_OFFSET = DefaultPorts.CLIENT - DefaultPorts.KAFKA;
    /** How far the HTTP ports lie above the client ports. The default client port 9401 gives the HTTP port 9480. */
    private static final int HTTP_PORT_OFFSET = DefaultPorts.HTTP - DefaultPorts.CLIENT;

    private ClusterPlan() {}

    static ClusterState of(LocalCluster.Layout layout) {
        List<Integer> ports = FreePorts.find(layout.firstPort(), layout.nodes());
        int raftFrom = Math.max(layout.firstPort() + RAFT_PORT_OFFSET, ports.getLast() + 1);
        List<Integer> raftPorts = FreePorts.find(raftFrom, layout.nodes());
        List<Integer> kafkaPorts = kafkaPorts(layout.firstPort(), layout.nodes());
        List<Integer> httpPorts = httpPorts(layout.firstPort(), layout.nodes());
        List<ClusterState.Member> nodes = new ArrayList<>();
        for (int i = 0; i < layout.nodes(); i++) {
            NodeLocation location = layout.locations().getOrDefault(i + 1, NodeLocation.LOOPBACK);
            nodes.add(new ClusterState.Member(
                    i + 1,
                    ports.get(i),
                    raftPorts.get(i),
                    kafkaPorts.get(i),
                    httpPorts.get(i),
                    i >= FoundingNodes.MAX_NODES,
                    location));
        }
        String clusterId = "local-" + UUID.randomUUID().toString().substring(0, 8);
        return new ClusterState(ClusterState.FORMAT, clusterId, layout.config(), nodes, layout.racks());
    }

    private static List<Integer> kafkaPorts(int firstPort, int count) {
        return FreePorts.find(Math.max(1024, firstPort - KAFKA_PORT_OFFSET), count);
    }

    private static List<Integer> httpPorts(int firstPort, int count) {
        return FreePorts.find(firstPort + HTTP_PORT_OFFSET, count);
    }

    /** Returns the cluster's state with new, free ports for all nodes. */
    static ClusterState moved(ClusterState cluster, int firstPort) {
        int count = cluster.nodes().size();
        // Do not choose a port that a node advertises as its Raft port. A node keeps advertising that port after it
        // gets new ports, and connections to it are still routed to that node.
        Set<Integer> known =
                cluster.nodes().stream().map(ClusterState.Member::knownRaftPort).collect(Collectors.toSet());
        List<Integer> ports = FreePorts.find(firstPort, 3 * count).stream()
                .filter(port -> !known.contains(port))
                .toList();
        List<Integer> kafkaPorts = kafkaPorts(firstPort, count);
        List<Integer> httpPorts = httpPorts(firstPort, count);
        ClusterState moved = cluster;
        for (int i = 0; i < count; i++) {
            moved = moved.with(cluster.nodes()
                    .get(i)
                    .withPorts(ports.get(i), ports.get(count + i), kafkaPorts.get(i), httpPorts.get(i)));
        }
        return moved;
    }

    /** Chooses the id and the ports of the next node to add. */
    static ClusterState.Member nextMember(ClusterState cluster) {
        if (cluster.nodes().size() >= MAX_NODES) {
            throw new LocalClusterException(
                    ErrorCode.LIMIT_EXCEEDED, "a local cluster has at most " + MAX_NODES + " nodes");
        }
        int port =
                FreePorts.find(max(cluster, ClusterState.Member::port) + 1, 1).get(0);
        int raftFrom = Math.max(max(cluster, ClusterState.Member::raftPort), port) + 1;
        int raftPort = FreePorts.find(raftFrom, 1).get(0);
        // Search above the highest port of the existing nodes, so that ports stay ordered by node id.
        int kafkaFrom = max(cluster, ClusterState.Member::kafkaPort) + 1 + KAFKA_PORT_OFFSET;
        int kafkaPort = kafkaPorts(Math.max(port, kafkaFrom), 1).get(0);
        int httpFrom = max(cluster, ClusterState.Member::httpPort) + 1 - HTTP_PORT_OFFSET;
        int httpPort = httpPorts(Math.max(port, httpFrom), 1).get(0);
        return new ClusterState.Member(
                max(cluster, ClusterState.Member::id) + 1,
                port,
                raftPort,
                kafkaPort,
                httpPort,
                true,
                NodeLocation.LOOPBACK);
    }

    private static int max(ClusterState cluster, ToIntFunction<ClusterState.Member> number) {
        return cluster.nodes().stream().mapToInt(number).max().orElse(0);
    }
}
