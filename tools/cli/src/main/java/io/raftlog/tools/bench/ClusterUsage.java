package io.raftlog.tools.bench;

import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The resource usage of the nodes on this machine during a benchmark.
 *
 * <p>Immutable.
 *
 * @param writtenPerByte the write amplification: the bytes that all nodes wrote to disk per byte produced
 */
public record ClusterUsage(double cpuSeconds, long writtenBytes, double writtenPerByte, List<Node> nodes) {
    public ClusterUsage {
        nodes = List.copyOf(nodes);
    }

    /** The usage of one node. */
    public record Node(int id, long pid, double cpuSeconds, long writtenBytes, long residentBytes) {}

    /** A snapshot of the nodes' resource usage before a benchmark. */
    public static final class Before {
        private final Map<Integer, Long> pids = new TreeMap<>();
        private final Map<Integer, ProcessUsage> usages = new TreeMap<>();

        public Before(ClusterDescription cluster) {
            for (ClusterDescription.Node node : cluster.nodes()) {
                if (isLocal(node)) {
                    long pid = node.status().map(NodeStatus::pid).orElse(0L);
                    ProcessUsage.of(pid).ifPresent(usage -> {
                        pids.put(node.nodeId(), pid);
                        usages.put(node.nodeId(), usage);
                    });
                }
            }
        }

        /** The usage since this snapshot; empty if no node runs on this machine. */
        public Optional<ClusterUsage> until(long loadBytes) {
            List<Node> nodes = new ArrayList<>();
            usages.forEach((id, before) -> {
                long pid = pids.getOrDefault(id, 0L);
                ProcessUsage.of(pid)
                        .map(now -> now.since(before))
                        .ifPresent(used -> nodes.add(
                                new Node(id, pid, used.cpuSeconds(), used.writtenBytes(), used.residentBytes())));
            });
            if (nodes.isEmpty()) {
                return Optional.empty();
            }
            long written = nodes.stream().mapToLong(Node::writtenBytes).sum();
            double cpu = nodes.stream().mapToDouble(Node::cpuSeconds).sum();
            return Optional.of(
                    new ClusterUsage(cpu, written, loadBytes == 0 ? 0 : (double) written / loadBytes, nodes));
        }

        private static boolean isLocal(ClusterDescription.Node node) {
            try {
                return InetAddress.getByName(node.address().host()).isLoopbackAddress();
            } catch (UnknownHostException e) {
                return false;
            }
        }
    }
}
