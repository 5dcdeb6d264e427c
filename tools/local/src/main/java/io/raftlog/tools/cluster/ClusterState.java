package io.raftlog.tools.cluster;

import static java.util.Objects.requireNonNull;

import io.raftlog.model.NodeAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The state of a local cluster between commands, stored in {@code cluster.json}.
 *
 * <p>Immutable.
 *
 * @param format the version of the file; readers refuse unknown ones
 * @param config configuration keys of all nodes
 * @param racks the number of racks; 0 for none
 */
record ClusterState(int format, String clusterId, Map<String, String> config, List<Member> nodes, int racks) {
    static final int FORMAT = 1;

    /**
     * One node.
     *
     * @param process the last process that was started, which may have ended
     * @param knownRaftPort the advertised Raft port, which stays the same when the node is moved to other ports
     * @param joined whether the node is not one of the founders
     * @param config configuration keys of this node only; they override the cluster's
     * @param location the host address and network namespace of the node
     * @param program the distribution that the node runs; empty for the same build as the process that starts the node
     */
    record Member(
            int id,
            int port,
            int raftPort,
            int knownRaftPort,
            int kafkaPort,
            int httpPort,
            Optional<ProcessIdentity> process,
            boolean joined,
            Map<String, String> config,
            NodeLocation location,
            Optional<String> program) {
        Member {
            // The state file may have been edited by hand, so validate it before a command binds a port or signals a
            // pid from it.
            if (id < 1) {
                throw new IllegalArgumentException("node " + id + ": node ids start at 1");
            }
            requirePort(id, port);
            requirePort(id, raftPort);
            process.ifPresent(running -> {
                if (running.pid() < 1 || running.startMark() == null) {
                    throw new IllegalArgumentException("node " + id + " has no process " + running.pid());
                }
            });

            requirePort(id, knownRaftPort);
            requirePort(id, kafkaPort);
            requirePort(id, httpPort);
            config = Map.copyOf(requireNonNull(config, "no config"));
            requireNonNull(location, "no location");
        }

        private static void requirePort(int id, int port) {
            if (port < 1 || port > 65535) {
                throw new IllegalArgumentException("node " + id + ": port " + port + " is not in 1..65535");
            }
        }

        Member(int id, int port, int raftPort, int kafkaPort, int httpPort, boolean joined, NodeLocation location) {
            this(
                    id,
                    port,
                    raftPort,
                    raftPort,
                    kafkaPort,
                    httpPort,
                    Optional.empty(),
                    joined,
                    Map.of(),
                    location,
                    Optional.empty());
        }

        NodeAddress address() {
            return new NodeAddress(location.host(), port);
        }

        NodeAddress raftAddress() {
            return new NodeAddress(location.host(), raftPort);
        }

        NodeAddress knownRaftAddress() {
            return new NodeAddress(location.host(), knownRaftPort);
        }

        NodeAddress kafkaAddress() {
            return new NodeAddress(location.host(), kafkaPort);
        }

        NodeAddress httpAddress() {
            return new NodeAddress(location.host(), httpPort);
        }

        /** All ports on which the node listens. */
        IntStream ports() {
            return IntStream.of(port, raftPort, kafkaPort, httpPort);
        }

        Member withPorts(int other, int otherRaft, int otherKafka, int otherHttp) {
            return new Member(
                    id,
                    other,
                    otherRaft,
                    knownRaftPort,
                    otherKafka,
                    otherHttp,
                    process,
                    joined,
                    config,
                    location,
                    program);
        }

        Member withProcess(Optional<ProcessIdentity> started) {
            return new Member(
                    id, port, raftPort, knownRaftPort, kafkaPort, httpPort, started, joined, config, location, program);
        }

        Member withProgram(Optional<String> other) {
            return new Member(
                    id, port, raftPort, knownRaftPort, kafkaPort, httpPort, process, joined, config, location, other);
        }

        Member withConfig(Map<String, String> keys) {
            return new Member(
                    id, port, raftPort, knownRaftPort, kafkaPort, httpPort, process, joined, keys, location, program);
        }
    }

    ClusterState {
        requireNonNull(clusterId, "no clusterId");
        config = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(requireNonNull(config, "no config"))));
        nodes = List.copyOf(requireNonNull(nodes, "no nodes"));
        if (nodes.stream().map(Member::id).distinct().count() < nodes.size()) {
            throw new IllegalArgumentException("duplicate node id");
        }
    }

    Optional<Member> node(int id) {
        return nodes.stream().filter(node -> node.id() == id).findFirst();
    }

    /** The nodes get the racks in turn, so that the founders, and the nodes at any later time, are spread evenly. */
    String rackOf(int id) {
        return racks > 0 ? "rack-" + ((id - 1) % racks + 1) : "";
    }

    ClusterState withConfig(Map<String, String> keys) {
        Map<String, String> merged = new TreeMap<>(config);
        merged.putAll(keys);
        return new ClusterState(format, clusterId, merged, nodes, racks);
    }

    /** Returns a copy of this state that contains the given node, replacing any node with the same id. */
    ClusterState with(Member changed) {
        List<Member> all = new ArrayList<>(nodes);
        all.removeIf(node -> node.id() == changed.id());
        all.add(changed);
        all.sort(Comparator.comparingInt(Member::id));
        return new ClusterState(format, clusterId, config, all, racks);
    }
}
