package io.raftlog.tools.search;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Tells the original cluster from a second founding, which has its name but none of its topics. A node of a second founding is a
 * <em>stranger</em>.
 *
 * <p>Confined to one thread.
 */
final class Foundings {
    /** The time in which two foundings that reach each other must have noticed that. */
    static final Duration MEETING_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(2);
    private static final String TOPIC = "stranger";

    private final Machines machines;
    private final Clients clients;
    private final Trace trace;
    private final boolean mayBeRepeated;

    /** The contents of the files that name the original founding. */
    private final Set<ByteBuffer> original;

    /** The nodes that a recovery was to give up. No node of the original calls them. */
    private final Set<Integer> givenUp = new HashSet<>();

    Foundings(Machines machines, Clients clients, History.Origin origin, Trace trace) throws IOException {
        this.mayBeRepeated = origin != History.Origin.GROWN_AS_GUIDED;
        this.machines = machines;
        this.clients = clients;
        this.trace = trace;
        this.original = foundingOf(1);
    }

    /** Whether empty nodes may found a second cluster while no node of the original can call them. */
    boolean mayBeRepeated() {
        return mayBeRepeated;
    }

    void giveUp(List<Integer> nodes) {
        givenUp.addAll(nodes);
    }

    /** Requires that no stranger serves for long, while it can meet a node that has the original's metadata. */
    void check() throws IOException {
        machines.running().forEach((nodeId, node) -> {
            if (!mayBeRepeated
                    && strangersMetadata(node, false).isPresent()
                    && strangersMetadata(node, true).isPresent()) {
                trace.found(
                        Finding.SECOND_FOUNDING, "node " + nodeId + " is a stranger despite cluster.state=existing");
            }
        });
        if (machines.network().isSound()
                && !trace.has(Finding.SECOND_FOUNDING)
                && !machines.await(MEETING_TIMEOUT, () -> violation().isEmpty())) {
            violation().ifPresent(text -> trace.found(Finding.SECOND_FOUNDING, text));
        }
    }

    private Optional<String> violation() throws IOException {
        for (var node : clients.nodes().entrySet()) {
            int nodeId = node.getKey();
            GetMetadataResponse metadata =
                    strangersMetadata(node.getValue(), false).orElse(null);
            Set<Integer> originals = metadata == null || givenUp.contains(nodeId) ? Set.of() : originals();
            if (metadata == null || originals.isEmpty()) {
                continue;
            }
            String beside = " without the cluster's topics, beside the nodes " + originals;
            if (Command.run(machines, List.of(nodeId), HEALTH_TIMEOUT, List.of("cluster", "health"))
                    .succeeded()) {
                return Optional.of("node " + nodeId + " passes health" + beside);
            }
            // A few old volumes must not stop a cluster that has replaced theirs on purpose.
            if (originals.size() >= metadata.getNodesCount() && acknowledges(node.getValue())) {
                return Optional.of("node " + nodeId + " acknowledges records" + beside);
            }
        }
        return Optional.empty();
    }

    /** The running nodes that have the original's metadata on their volumes. */
    private Set<Integer> originals() throws IOException {
        Set<Integer> originals = new TreeSet<>();
        for (int nodeId : clients.nodes().keySet()) {
            if (hasMetadata(machines.volume(nodeId).read(Volume.View.DURABLE))) {
                originals.add(nodeId);
            }
        }
        return originals;
    }

    /** Whether these files of a volume include an intact snapshot of the original's metadata. */
    static boolean hasMetadata(Map<Path, byte[]> files) {
        byte[] snapshot = files.get(Path.of("metadata", "snapshot"));
        if (snapshot == null || snapshot.length < Integer.BYTES) {
            return false;
        }
        var crc = new CRC32C();
        crc.update(snapshot, 0, snapshot.length - Integer.BYTES);
        return (int) crc.getValue() == ByteBuffer.wrap(snapshot).getInt(snapshot.length - Integer.BYTES)
                && new String(snapshot, ISO_8859_1).contains(History.topicOf(0));
    }

    /** Empty unless the node is a stranger that responds. */
    private static Optional<GetMetadataResponse> strangersMetadata(NodeProcess node, boolean upToDate) {
        return node.call(
                        ClusterGrpc.getGetMetadataMethod(),
                        GetMetadataRequest.newBuilder().setUpToDate(upToDate).build())
                .filter(metadata -> !metadata.hasError()
                        && metadata.getNodesCount() > 0
                        && metadata.getTopicsList().stream()
                                .allMatch(topic -> topic.getName().equals(TOPIC)));
    }

    /** Writes a record to the strangers. Returns whether one has acknowledged it. */
    boolean writeToStrangers() {
        return machines.running().values().stream().anyMatch(Foundings::acknowledges);
    }

    private static boolean acknowledges(NodeProcess node) {
        // A node that replays the original's log lacks its topics for a moment, and would create one there.
        Optional<GetMetadataResponse> metadata = strangersMetadata(node, true);
        metadata.ifPresent(known -> node.call(
                ClusterGrpc.getCreateTopicMethod(),
                CreateTopicRequest.newBuilder()
                        .setName(TOPIC)
                        .setPartitions(1)
                        .setReplicationFactor(known.getNodesCount() >= 3 ? 3 : 1)
                        .build()));
        var batch = new RecordBatchBuilder(CompressionCodec.NONE, Fetched.MAX_BYTES);
        batch.tryAppend(System.currentTimeMillis(), null, ByteBuffer.allocate(1), List.of());
        ByteString bytes = ByteString.copyFrom(
                batch.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE));
        return metadata.flatMap(known -> node.partitionOf(TOPIC))
                .flatMap(partition -> node.call(
                        BrokerGrpc.getProduceMethod(),
                        ProduceRequest.newBuilder()
                                .setPartition(partition)
                                .addBatches(bytes)
                                .build()))
                .filter(response -> !response.hasError())
                .isPresent();
    }

    /** Whether a node knows the cluster's topics, or is a stranger. Otherwise it has yet to join or found a cluster. */
    boolean hasDecided(int nodeId) {
        NodeProcess node = machines.running().get(nodeId);
        return node != null
                && (node.partitionOf(History.topicOf(0)).isPresent()
                        || strangersMetadata(node, false).isPresent());
    }

    /** The nodes to which an operator gives empty volumes, because some node reports another founding. */
    Set<Integer> unwanted() throws IOException {
        Set<Integer> reporting = clients.statuses().values().stream()
                .filter(status -> status.getNoticesList().stream()
                        .filter(notice -> !notice.getOver())
                        .anyMatch(notice -> notice.getCode() == ErrorCode.OTHER_FOUNDING.id()))
                .map(status -> status.getNodeId())
                .collect(Collectors.toSet());
        Set<Integer> unwanted = new TreeSet<>();
        for (int nodeId : reporting.isEmpty() ? List.<Integer>of() : machines.ids()) {
            Set<ByteBuffer> founding = foundingOf(nodeId);
            if (Collections.disjoint(founding, original)
                    && (!founding.isEmpty() || reporting.contains(nodeId))
                    && !hasMetadata(machines.volume(nodeId).read(Volume.View.DURABLE))) {
                unwanted.add(nodeId);
            }
        }
        return unwanted;
    }

    private Set<ByteBuffer> foundingOf(int nodeId) throws IOException {
        return machines.volume(nodeId).read(Volume.View.WRITTEN_BACK).entrySet().stream()
                .filter(file -> String.valueOf(file.getKey().getFileName()).startsWith("founding"))
                .map(file -> ByteBuffer.wrap(file.getValue()))
                .collect(Collectors.toSet());
    }
}
