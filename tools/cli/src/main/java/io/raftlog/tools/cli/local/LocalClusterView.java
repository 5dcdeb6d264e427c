package io.raftlog.tools.cli.local;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.tools.cluster.LocalCluster;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of a local cluster.
 *
 * @param state {@code running} if all nodes run, {@code stopped} if none does, else {@code degraded}
 * @param kafkaServers the bootstrap servers for Kafka's clients
 * @param kafkaConfigFile the file with the settings that Kafka's Java clients need; null if the cluster is not secured
 * @param console the address of the web console; null if it does not run
 */
record LocalClusterView(
        String clusterId,
        String directory,
        String state,
        String bootstrapServers,
        String kafkaServers,
        @Nullable String kafkaConfigFile,
        @Nullable String console,
        List<Node> nodes) {

    /**
     * The state of one node.
     *
     * @param state {@code running}, {@code paused} or {@code stopped}
     * @param pid the process id; null if the node is not running
     * @param rack left out if the node has none
     * @param stoppedItself why the node stopped itself, if it did
     * @param hint what the operator should do about {@code stoppedItself}
     */
    record Node(
            int id,
            String state,
            @Nullable Long pid,
            String address,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String rack,
            String log,
            @Nullable String stoppedItself,
            @Nullable String hint) {
        static Node of(LocalCluster.NodeReport report) {
            return new Node(
                    report.id(),
                    report.state().name().toLowerCase(Locale.ROOT),
                    report.pid().orElse(null),
                    report.address().toString(),
                    report.rack(),
                    report.logFile().toString(),
                    report.halted().map(HaltNote::message).orElse(null),
                    report.halted().map(HaltNote::hint).orElse(null));
        }
    }

    static LocalClusterView of(LocalCluster cluster) {
        List<Node> nodes = cluster.nodes().stream().map(Node::of).toList();
        long running =
                nodes.stream().filter(node -> node.state().equals("running")).count();
        long stopped =
                nodes.stream().filter(node -> node.state().equals("stopped")).count();
        String state = running == nodes.size() ? "running" : stopped == nodes.size() ? "stopped" : "degraded";
        return new LocalClusterView(
                cluster.clusterId(),
                cluster.root().toString(),
                state,
                cluster.bootstrapServers(),
                cluster.kafkaServers(),
                cluster.keys().map(keys -> keys.kafkaConfigFile().toString()).orElse(null),
                cluster.console().url().orElse(null),
                nodes);
    }
}
