package io.raftlog.broker.storage;

import io.raftlog.log.disk.IoThrottle;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedFile;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.peer.v1.SeedRequest;
import io.raftlog.peer.v1.SeedResponse;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Receives seeds (copies of a replica's files) from the {@link SeedSender} of other nodes.
 *
 * <p>Thread-safe.
 *
 * @param port completes when the Raft server has started; it is a future because replicas are opened before that
 * @param throttles the throttle for the seed of each group
 */
public record SeedReceiver(
        CompletableFuture<PeerPort> port,
        PeerPort.Method<SeedRequest, SeedResponse> method,
        Function<UUID, IoThrottle> throttles)
        implements SeedSource {
    /**
     * The timeout is long because the sender may pause, either for its rate limit or to checksum the part of a file
     * that was received earlier.
     */
    private static final Duration PARTITION_READ_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration METADATA_READ_TIMEOUT = Duration.ofSeconds(10);

    /** Creates a receiver without a throttle. */
    public SeedReceiver(CompletableFuture<PeerPort> port, PeerPort.Method<SeedRequest, SeedResponse> method) {
        this(port, method, group -> bytes -> true);
    }

    @Override
    public Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException {
        return open(nodeId, groupId, atLeastIndex, 0);
    }

    @Override
    public Session open(int nodeId, UUID groupId, long atLeastIndex, long heldOffset) throws IOException {
        if (!port.isDone()) {
            throw new SeedUnavailableException("this node is still starting");
        }
        Duration readTimeout = method.equals(SeedSender.METADATA) ? METADATA_READ_TIMEOUT : PARTITION_READ_TIMEOUT;
        var stream = port.join().open(nodeId, method, readTimeout);
        try {
            stream.send(SeedRequest.newBuilder()
                    .setOpen(SeedRequest.Open.newBuilder()
                            .setGroupId(ByteStrings.of(groupId))
                            .setAtLeastIndex(atLeastIndex)
                            .setHeldOffset(heldOffset))
                    .build());
            return new StreamSession(stream, decode(stream.receive().getManifest()), throttles.apply(groupId));
        } catch (IOException | RuntimeException e) {
            stream.close();
            throw e;
        }
    }

    private static SeedManifest decode(SeedResponse.Manifest manifest) throws SeedRejectedException {
        try {
            return new SeedManifest(
                    new EntryPosition(manifest.getTerm(), manifest.getIndex()),
                    manifest.getEndOffset(),
                    manifest.getFilesList().stream()
                            .map(file -> new SeedFile(file.getName(), file.getSizeBytes(), file.getLastModifiedMs()))
                            .toList(),
                    new SeedManifest.Origin(
                            manifest.getLogStartOffset(),
                            manifest.getTailOffset(),
                            manifest.getRemovedTombstonesEnd(),
                            manifest.getFingerprint(),
                            manifest.getTruncatedTerm()));
        } catch (IllegalArgumentException e) {
            throw new SeedRejectedException("invalid manifest: " + e.getMessage(), e);
        }
    }

    private record StreamSession(
            PeerPort.Stream<SeedRequest, SeedResponse> stream, SeedManifest manifest, IoThrottle throttle)
            implements Session {
        @Override
        public void request(String name, long heldBytes, int heldCrc) throws IOException {
            stream.send(SeedRequest.newBuilder()
                    .setRead(SeedRequest.Read.newBuilder()
                            .setName(name)
                            .setHeldBytes(heldBytes)
                            .setHeldCrc(heldCrc))
                    .build());
        }

        @Override
        public SeedChunk next() throws IOException {
            SeedResponse response = stream.receive();
            if (!response.hasChunk()) {
                throw new SeedRejectedException("expected a chunk, but got " + response.getResponseCase());
            }
            SeedResponse.Chunk chunk = response.getChunk();
            throttle.acquire(chunk.getData().size());
            return new SeedChunk(
                    chunk.getPosition(),
                    chunk.getData().asReadOnlyByteBuffer(),
                    chunk.getCrc(),
                    chunk.getLast(),
                    chunk.getFileCrc());
        }

        @Override
        public void close() {
            stream.close();
        }
    }
}
