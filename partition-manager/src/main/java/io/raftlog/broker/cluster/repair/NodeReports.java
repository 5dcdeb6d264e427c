package io.raftlog.broker.cluster.repair;

import com.google.protobuf.Empty;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.storage.DiskSpaceGuard;
import io.raftlog.broker.storage.OpenReplicas;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.LocalPartition;
import io.raftlog.peer.v1.NodeLoad;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves this node's {@link NodeReport}, and fetches those of other nodes.
 *
 * <p>Thread-safe.
 *
 * @param peers the state of the other nodes, according to this node's failure detector
 * @param executor builds and parses reports, which takes too long for the thread that reads a connection
 */
public record NodeReports(
        int nodeId,
        PeerPort port,
        BooleanSupplier ready,
        DiskSpaceGuard space,
        OpenReplicas partitions,
        Supplier<List<PeerHealth>> peers,
        Executor executor) {
    private static final Logger LOG = LoggerFactory.getLogger(NodeReports.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final PeerPort.Method<Empty, NodeLoad> METHOD =
            new PeerPort.Method<>("node-report", Empty.parser(), NodeLoad.parser());

    /** A node receives replicas only while it keeps this multiple of {@code disk.free.min.bytes} free. */
    private static final int FREE_SPACE_FACTOR = 2;

    /** Sizes are capped at 1 PiB, so that wrong ones cannot overflow the sums of a plan. */
    private static final long MAX_BYTES = 1L << 50;

    public PeerPort.Registration serve() {
        return port.serveCalls(METHOD, request -> CompletableFuture.supplyAsync(this::own, executor));
    }

    /** Fetches the inputs of a plan that an operator has asked for. A node that sends no report is silent. */
    public CompletableFuture<PlanInputs> planInputs(MetadataImage image) {
        return fetch(image.nodes().keySet())
                .thenApplyAsync(
                        nodes -> {
                            ClusterReport reports = ClusterReport.of(nodes);
                            return new PlanInputs(
                                    image.nodes().keySet().stream()
                                            .filter(node -> !nodes.containsKey(node))
                                            .collect(Collectors.toUnmodifiableSet()),
                                    reports.roomBytes(nodes.keySet()),
                                    reports.sizes(),
                                    PlanInputs.NONE.leaders());
                        },
                        executor);
    }

    /** Asks a node how many retired copies it keeps. Completes with 0 if it does not respond within two seconds. Never fails. */
    public CompletableFuture<Integer> retiredCopies(int node) {
        return loadOf(node).thenApply(NodeLoad::getRetiredCopies).exceptionally(silent -> 0);
    }

    /** The time since the last heartbeat of each node that this node does not hear, in milliseconds. */
    Map<Integer, Long> silenceMs() {
        return peers.get().stream()
                .filter(peer -> peer.state() != PeerHealth.State.HEARD)
                .collect(Collectors.toUnmodifiableMap(PeerHealth::nodeId, PeerHealth::heartbeatAgeMs));
    }

    /** Completes within two seconds, with the reports of those nodes that have sent a valid one. Never fails. */
    CompletableFuture<Map<Integer, NodeReport>> fetch(Collection<Integer> nodeIds) {
        Map<Integer, NodeReport> reports = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(nodeIds.stream()
                        .map(node -> loadOf(node)
                                .thenAcceptAsync(load -> reports.put(node, parse(load)), executor)
                                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                                .exceptionally(failure -> {
                                    LOG.debug("no report from node {}", node, failure);
                                    return null;
                                }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> Map.copyOf(reports));
    }

    private CompletableFuture<NodeLoad> loadOf(int node) {
        return node == nodeId
                ? CompletableFuture.supplyAsync(this::own, executor)
                : port.call(node, METHOD, Empty.getDefaultInstance(), TIMEOUT);
    }

    private NodeLoad own() {
        NodeLoad.Builder load = NodeLoad.newBuilder()
                .setReady(ready.getAsBoolean())
                .setRoomBytes(space.free() - FREE_SPACE_FACTOR * space.needed())
                .putAllSilenceMs(silenceMs());
        try {
            load.setRetiredCopies(partitions.retired().size());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (LocalPartition partition : partitions.all()) {
            partition
                    .status()
                    .ifPresent(status -> load.addReplicasBuilder()
                            .setPartition(Protos.partitionId(partition.id()))
                            .setSizeBytes(status.sizeBytes()));
        }
        return load.build();
    }

    private static NodeReport parse(NodeLoad load) {
        Map<PartitionId, Long> sizes = new HashMap<>();
        load.getReplicasList()
                .forEach(replica ->
                        sizes.put(Protos.partitionId(replica.getPartition()), capped(replica.getSizeBytes())));
        return new NodeReport(load.getReady(), capped(load.getRoomBytes()), load.getSilenceMsMap(), sizes);
    }

    private static long capped(long bytes) {
        return Math.max(0, Math.min(MAX_BYTES, bytes));
    }
}
