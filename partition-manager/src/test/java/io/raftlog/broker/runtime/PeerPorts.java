package io.raftlog.broker.runtime;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.format.Format;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/** The real Raft ports of nodes that have no Raft groups. The nodes know each other's addresses. */
public final class PeerPorts implements AutoCloseable {
    /** A port on which every call fails, as if all other nodes were down. */
    public static final PeerPort DISCONNECTED = (PeerPort) Proxy.newProxyInstance(
            PeerPort.class.getClassLoader(),
            new Class<?>[] {PeerPort.class},
            (proxy, method, arguments) -> CompletableFuture.failedFuture(new IOException("the node is down")));

    private static final int LOOPS = 4;

    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    private final Path folder;
    private final Map<RaftMember, RaftHost> hosts = new HashMap<>();

    public PeerPorts(Path folder) {
        this.folder = folder;
    }

    /** Starts a node of the cluster "test" on a free port. */
    public PeerPort start(int nodeId) throws IOException {
        return start(nodeId, "test");
    }

    public PeerPort start(int nodeId, String clusterId) throws IOException {
        var config = config(
                nodeId,
                folder.resolve("port-" + nodeId),
                new NodeAddress("127.0.0.1", 0),
                Duration.ofSeconds(1),
                FAIL,
                new AnyNode(clusterId));
        RaftHost host = RaftHost.start(config, group -> {
            throw new AssertionError(group);
        });
        int bound = host.raftServer().getServerRpc().getInetSocketAddress().getPort();
        hosts.put(new RaftMember(nodeId, new NodeAddress("127.0.0.1", bound)), host);
        hosts.values().forEach(each -> hosts.keySet().forEach(each.peers().port()::addNode));
        return host.peers().port();
    }

    /** The running nodes, ordered by id. */
    public List<RaftMember> members() {
        return hosts.keySet().stream()
                .sorted(Comparator.comparingInt(RaftMember::nodeId))
                .toList();
    }

    public void stop(int nodeId) throws IOException {
        for (var node : Map.copyOf(hosts).entrySet()) {
            if (node.getKey().nodeId() == nodeId) {
                hosts.remove(node.getKey());
                node.getValue().close();
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    public static RaftHost.Config config(
            int nodeId,
            Path directory,
            NodeAddress bind,
            Duration electionTimeout,
            FailStop failStop,
            ClusterNodes nodes) {
        return new RaftHost.Config(
                nodeId,
                new LocalDisk(),
                directory,
                bind,
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                electionTimeout,
                failStop,
                RaftLogPolicy.DEFAULT,
                () -> Format.NEWEST_LEVEL,
                nodes,
                LOOPS);
    }

    /** A cluster that contains every node id, and has the founding of the node that it has met last. */
    public record AnyNode(String clusterId, AtomicReference<Optional<UUID>> adopted) implements ClusterNodes {
        public AnyNode(String clusterId) {
            this(clusterId, new AtomicReference<>(Optional.empty()));
        }

        @Override
        public Optional<UUID> founding() {
            return Objects.requireNonNull(adopted.get());
        }

        @Override
        public Optional<String> meet(int nodeId, Optional<UUID> founding, boolean used) {
            adopted.set(founding);
            return Optional.empty();
        }

        @Override
        public boolean contains(int nodeId) {
            return true;
        }

        @Override
        public Optional<UUID> metadataGroup() {
            return Optional.empty();
        }
    }
}
