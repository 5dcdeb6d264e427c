package io.raftlog.junit.nodes;

import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalClusterException;
import io.raftlog.tools.cluster.LocalKeys;
import io.raftlog.tools.proxy.Direction;
import io.raftlog.tools.proxy.LinkCondition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The implementation of {@link TestNodes} that runs nodes as local processes. */
public final class LocalTestNodes implements TestNodes {
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);

    private final ClusterStart start;
    private final LocalCluster local;

    /** Starts the nodes and waits until all are ready. */
    public LocalTestNodes(int nodes, boolean secure) {
        this.start = ClusterStart.of(nodes, secure);
        this.local = start.cluster();
    }

    /** Converts the exception to a failure whose message includes the error code and the advice. */
    static Failure failure(String what, LocalClusterException cause) {
        List<String> lines = new ArrayList<>();
        lines.add(what + ": " + cause.code().label() + " " + cause.getMessage());
        cause.advice().forEach(line -> lines.add("  " + line));
        return new Failure(String.join("\n", lines), cause);
    }

    private static void act(String failureMessage, Runnable action) {
        try {
            action.run();
        } catch (LocalClusterException e) {
            throw failure(failureMessage, e);
        }
    }

    @Override
    public String bootstrapServers() {
        return local.bootstrapServers();
    }

    @Override
    public String kafkaServers() {
        return local.kafkaServers();
    }

    @Override
    public Optional<Path> caFile() {
        return local.keys().map(LocalKeys::caFile);
    }

    @Override
    public Path certificateFile() {
        return local.keys().orElseThrow().certificateFile();
    }

    @Override
    public Map<String, String> kafkaSecurity() {
        return local.keys().map(LocalKeys::kafkaConfig).orElse(Map.of());
    }

    @Override
    public Map<String, String> kafkaSecurity(String user, String password) {
        return local.keys().orElseThrow().kafkaConfig(user, password);
    }

    @Override
    public List<Integer> numbers() {
        return local.nodes().stream().map(LocalCluster.NodeReport::id).toList();
    }

    @Override
    public Path logOf(int node) {
        return local.node(node).logFile();
    }

    @Override
    public void kill(int node) {
        act("cannot kill node " + node, () -> local.kill(node));
    }

    @Override
    public void restart(int node) {
        act("cannot restart node " + node, () -> local.restart(node, READY_TIMEOUT, ready -> {}));
    }

    @Override
    public void pause(int node) {
        act("cannot pause node " + node, () -> local.pause(node));
    }

    @Override
    public void resume(int node) {
        act("cannot resume node " + node, () -> local.resume(node));
    }

    @Override
    public void cut(int node, Set<Integer> others) {
        act("cannot cut node " + node + " off from " + others, () -> {
            // This lookup serves only as a check: it throws if the node does not exist.
            local.node(node);
            others.forEach(local::node);
            start.network().set(Direction.around(node, others), LinkCondition.HELD);
        });
    }

    @Override
    public void heal() {
        act("the cluster is not healed", () -> {
            start.network().healAll();
            local.resumeAll();
            local.start(Duration.ofMinutes(2), ready -> {});
        });
    }

    @Override
    public void close() {
        act("the cluster is not destroyed", start::undo);
    }
}
