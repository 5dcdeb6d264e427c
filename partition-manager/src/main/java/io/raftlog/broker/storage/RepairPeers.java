package io.raftlog.broker.storage;

import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.log.BatchSource;
import io.raftlog.log.IntactBatches;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.ReadBatchesRequest;
import io.raftlog.peer.v1.ReadBatchesResponse;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.PeerPort;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges intact batches with other nodes, for repairs. A node serves them from every copy that it has of a partition: its replica,
 * open or quarantined, and the retired ones.
 *
 * <p>Thread-safe.
 */
final class RepairPeers {

    private static final PeerPort.Method<ReadBatchesRequest, ReadBatchesResponse> METHOD =
            new PeerPort.Method<>("intact-batches", ReadBatchesRequest.parser(), ReadBatchesResponse.parser());

    /** A source without a usable index scans a whole segment. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** Bounds the heap, because a response may hold a batch of the maximum size. */
    private static final int MAX_CONCURRENT_READS = 2;

    private final int nodeId;
    private final PeerPort port;
    private final IntPredicate isDown;
    private final DataDirectory directory;
    private final OpenReplicas replicas;
    private final Semaphore reads = new Semaphore(MAX_CONCURRENT_READS, true);

    /** @param isDown whether the failure detector suspects a node; it is not asked then */
    RepairPeers(int nodeId, PeerPort port, IntPredicate isDown, DataDirectory directory, OpenReplicas replicas) {
        this.nodeId = nodeId;
        this.port = port;
        this.isDown = isDown;
        this.directory = directory;
        this.replicas = replicas;
    }

    PeerPort.Registration serve() {
        return port.serveStreams(METHOD, stream -> {
            while (true) {
                ReadBatchesRequest request = stream.receive();
                reads.acquireUninterruptibly();
                try {
                    for (IntactBatches copy : readLocal(request)) {
                        stream.send(ReadBatchesResponse.newBuilder()
                                .setBatches(UnsafeByteOperations.unsafeWrap(copy.batches()))
                                .setFirstDirtyOffset(copy.firstDirtyOffset())
                                .setRemovedTombstonesEnd(copy.removedTombstonesEnd())
                                .build());
                    }
                } finally {
                    reads.release();
                }
                stream.send(ReadBatchesResponse.newBuilder().setLast(true).build());
            }
        });
    }

    private List<IntactBatches> readLocal(ReadBatchesRequest request) throws IOException {
        PartitionId id;
        try {
            id = PartitionId.fromUuid(ByteStrings.uuid(request.getGroupId()));
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid group id: " + e.getMessage(), e);
        }
        long from = request.getFromOffset();
        List<IntactBatches> copies = new ArrayList<>();
        if (directory.disk().isDirectory(directory.partition(id))) {
            IntactBatches own =
                    IntactBatches.read(directory.disk(), directory.partition(id), from, request.getToOffset());
            copies.add(own);
            if (!own.contains(from)) {
                // The caller may have its damage from this replica, through a seed.
                replicas.replica(id).ifPresent(replica -> replica.repair().suspect(from));
            }
        }
        copies.addAll(readRetired(id, from, request.getToOffset()));
        return copies;
    }

    private List<IntactBatches> readRetired(PartitionId id, long from, long to) throws IOException {
        List<IntactBatches> copies = new ArrayList<>();
        for (var retired : directory.retired().get(id)) {
            copies.add(IntactBatches.read(retired.disk(), retired.directory(), from, to));
        }
        return copies;
    }

    /** The partition's replicas are asked first. Any other node may have a retired copy, and this node stands only for its retired ones. */
    Session open(PartitionId id, MetadataImage image) {
        Set<Integer> nodeIds = new LinkedHashSet<>(image.replicas(id));
        nodeIds.addAll(image.nodes().keySet());
        return new Session(id, nodeIds);
    }

    /** The sources of one attempt to repair a replica. Confined to one thread. */
    final class Session implements Closeable {

        private final PartitionId id;
        private final List<Peer> peers;
        private final SortedSet<Integer> unanswered = new TreeSet<>();
        private boolean answered;

        private Session(PartitionId id, Collection<Integer> nodeIds) {
            this.id = id;
            this.peers = nodeIds.stream().map(Peer::new).toList();
        }

        List<BatchSource> sources() {
            return List.copyOf(peers);
        }

        /** The nodes that were asked and have failed. They may have batches that seem to be missing. */
        SortedSet<Integer> unanswered() {
            return unanswered;
        }

        /** Whether any other node has responded. */
        boolean isAnswered() {
            return answered;
        }

        @Override
        public void close() {
            peers.forEach(Peer::disconnect);
        }

        private final class Peer implements BatchSource {

            private final int peerId;
            private PeerPort.@Nullable Stream<ReadBatchesRequest, ReadBatchesResponse> stream;

            Peer(int peerId) {
                this.peerId = peerId;
            }

            @Override
            public List<IntactBatches> read(long fromOffset, long toOffset) throws IOException {
                if (unanswered.contains(peerId) || (peerId != nodeId && isDown.test(peerId))) {
                    unanswered.add(peerId);
                    throw new IOException("node " + peerId + " is unavailable");
                }
                boolean reused = stream != null;
                try {
                    return peerId == nodeId ? readRetired(id, fromOffset, toOffset) : request(fromOffset, toOffset);
                } catch (IOException e) {
                    disconnect();
                    if (reused) {
                        // The node closes a stream that is idle while a large segment is copied.
                        return read(fromOffset, toOffset);
                    }
                    unanswered.add(peerId);
                    throw e;
                }
            }

            private List<IntactBatches> request(long fromOffset, long toOffset) throws IOException {
                var open = stream == null ? port.open(peerId, METHOD, READ_TIMEOUT) : stream;
                stream = open;
                open.send(ReadBatchesRequest.newBuilder()
                        .setGroupId(ByteStrings.of(id.asUuid()))
                        .setFromOffset(fromOffset)
                        .setToOffset(toOffset)
                        .build());
                List<IntactBatches> copies = new ArrayList<>();
                for (var copy = open.receive(); !copy.getLast(); copy = open.receive()) {
                    copies.add(new IntactBatches(
                            copy.getBatches().asReadOnlyByteBuffer(),
                            copy.getFirstDirtyOffset(),
                            copy.getRemovedTombstonesEnd()));
                }
                answered = true;
                return copies;
            }

            void disconnect() {
                if (stream != null) {
                    stream.close();
                    stream = null;
                }
            }
        }
    }
}
