package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.LeaderHandler;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.ProduceRound;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.cluster.liveness.ElectableReplica;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.cluster.liveness.NodeCondition;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Creates the {@link KafkaBackend} of a {@link MemoryNode}. */
final class MemoryBackend {
    private MemoryBackend() {}

    static KafkaBackend of(MemoryNode node, Liveness liveness) throws NodeStartException {
        return of(
                node,
                liveness,
                () -> new NodeAddress("127.0.0.1", 9092),
                new Api(Authorizer.ALLOW_ALL, node.gate, NodeMeter.NONE));
    }

    /** Creates a backend without coordinators for groups and transactions. */
    @SuppressWarnings("NullAway")
    static KafkaBackend of(MemoryNode node, Liveness liveness, Supplier<NodeAddress> address, Api api)
            throws NodeStartException {
        Handlers handlers = node.handlers(null);
        var leaders = new LeaderHandler(MemoryNode.NODE, node.metadata, node.leaders, liveness, node, Runnable::run);
        return new KafkaBackend(
                NodeConfig.of(Map.of(
                        "cluster.id",
                        "c",
                        "node.id",
                        "" + MemoryNode.NODE,
                        "kafka.listen",
                        "127.0.0.1:0",
                        "data.dir",
                        "unused",
                        "cluster.nodes",
                        MemoryNode.NODE + "@127.0.0.1:9501")),
                NodeConfig.Listener.DEFAULT,
                address,
                api,
                handlers,
                leaders,
                new TopicCreation(api, handlers, leaders, true),
                new ProduceRound.Factory(handlers.produce(), null, node.metadata),
                null,
                Runnable::run);
    }

    /** Returns a {@link Liveness} that has received a heartbeat from another node. That node responds to no request. */
    static Liveness livenessOf(int other) {
        return livenessOf(other, new NoLinks());
    }

    static Liveness livenessOf(int other, PeerLinks links) {
        Liveness liveness = liveness(links);
        liveness.beat(
                other,
                new PeerLinks.Beat(
                        1,
                        false,
                        0,
                        1,
                        MetadataDigest.getDefaultInstance(),
                        new ReportedLeaders.Report(true, Map.of(), Map.of()),
                        Map.of(NodeConfig.Listener.DEFAULT, new NodeAddress("127.0.0.1", 9093)),
                        Map.of(),
                        1,
                        ProducerPressure.NONE,
                        NodeCondition.UNKNOWN));
        return liveness;
    }

    static Liveness livenessWithoutPeers() {
        return liveness(new NoLinks());
    }

    private static Liveness liveness(PeerLinks links) {
        return new Liveness(
                MemoryNode.NODE,
                new LivenessSettings(Duration.ofSeconds(1), Duration.ofSeconds(5)),
                new NoReplicas(),
                links,
                new ClusterClock(() -> Instant.EPOCH, System::nanoTime),
                new MetadataFreshness(() -> 1, System::nanoTime));
    }

    private static final class NoReplicas implements Liveness.Replicas {
        @Override
        public List<ElectableReplica> find(int leaderId, Set<UUID> groups) {
            return List.of();
        }

        @Override
        public void postponeElection(UUID group) {}

        @Override
        public boolean startElection(UUID group) {
            return false;
        }
    }

    static class NoLinks implements PeerLinks {
        @Override
        public void watch(Set<Integer> nodes, Listener listener) {}

        @Override
        public CompletableFuture<PreVoteResponse> requestPreVotes(int node, PreVoteRequest request, Duration timeout) {
            return new CompletableFuture<>();
        }

        @Override
        public void close() {}
    }
}
