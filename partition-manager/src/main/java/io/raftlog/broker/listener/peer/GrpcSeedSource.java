package io.raftlog.broker.listener.peer;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.ChannelOption;
import io.raftlog.model.NodeAddress;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedFile;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.OpenSeed;
import io.raftlog.protocol.v1.ReadSeedFile;
import io.raftlog.protocol.v1.SeedRequest;
import io.raftlog.protocol.v1.SeedResponse;
import io.raftlog.protocol.v1.SeedsGrpc;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Receives replica files from other nodes. Each transfer has its own connection, so that it shares no flow control with
 * other calls.
 *
 * <p>Thread-safe.
 */
public final class GrpcSeedSource implements SeedSource {
    private static final int MAX_RESPONSE_BYTES = 8 << 20;
    private static final int WINDOW_BYTES = 4 << 20;
    private static final int MAX_BUFFERED_CHUNKS = 8;

    private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private final IntFunction<Optional<NodeAddress>> addresses;

    /** @param addresses the address of a node, by its id, if known */
    public GrpcSeedSource(IntFunction<Optional<NodeAddress>> addresses) {
        this.addresses = addresses;
    }

    @Override
    public Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException {
        NodeAddress address = addresses
                .apply(nodeId)
                .orElseThrow(() -> new SeedUnavailableException("the address of node " + nodeId + " is not known yet"));
        var session = new GrpcSession(address);
        boolean opened = false;
        try {
            session.open(groupId, atLeastIndex);
            opened = true;
            return session;
        } finally {
            if (!opened) {
                session.close();
            }
        }
    }

    /** A message from the other node, or the reason why the stream ended. */
    private record StreamEvent(Optional<SeedResponse> response, String end) {}

    private static final class GrpcSession implements Session, ClientResponseObserver<SeedRequest, SeedResponse> {
        private final NodeAddress address;
        private final ManagedChannel channel;
        private final BlockingQueue<StreamEvent> events = new LinkedBlockingQueue<>();
        private final ClientCallStreamObserver<SeedRequest> call;
        private @Nullable SeedManifest manifest;

        GrpcSession(NodeAddress address) {
            this.address = address;
            this.channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                    .usePlaintext()
                    .directExecutor()
                    .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                    .flowControlWindow(WINDOW_BYTES)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, NodeChannel.CONNECT_TIMEOUT_MS)
                    .keepAliveTime(KEEP_ALIVE.toMillis(), TimeUnit.MILLISECONDS)
                    .build();
            this.call = (ClientCallStreamObserver<SeedRequest>)
                    SeedsGrpc.newStub(channel).seed(this);
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<SeedRequest> starting) {
            starting.disableAutoRequestWithInitial(MAX_BUFFERED_CHUNKS);
        }

        @Override
        public void onNext(SeedResponse response) {
            events.add(new StreamEvent(Optional.of(response), ""));
        }

        @Override
        public void onError(Throwable failure) {
            events.add(new StreamEvent(Optional.empty(), "the connection broke: " + Status.fromThrowable(failure)));
        }

        @Override
        public void onCompleted() {
            events.add(new StreamEvent(Optional.empty(), "the transfer was ended"));
        }

        private void open(UUID groupId, long atLeastIndex) throws IOException {
            call.onNext(SeedRequest.newBuilder()
                    .setOpen(OpenSeed.newBuilder()
                            .setGroupId(ByteStrings.of(groupId))
                            .setAtLeastIndex(atLeastIndex))
                    .build());
            SeedResponse response = take();
            if (!response.hasManifest()) {
                throw new SeedRejectedException("a manifest was expected from " + address);
            }
            manifest = checked(response.getManifest());
        }

        private SeedManifest checked(io.raftlog.protocol.v1.SeedManifest wire) throws SeedRejectedException {
            try {
                return new SeedManifest(
                        new EntryPosition(wire.getTerm(), wire.getIndex()),
                        wire.getEndOffset(),
                        wire.getFilesList().stream()
                                .map(file -> new SeedFile(file.getName(), file.getSizeBytes()))
                                .toList());
            } catch (IllegalArgumentException e) {
                throw new SeedRejectedException("the manifest from " + address + " is refused: " + e.getMessage(), e);
            }
        }

        @Override
        public SeedManifest manifest() {
            return Objects.requireNonNull(manifest);
        }

        @Override
        public void request(String name, long heldBytes, int heldCrc) {
            call.onNext(SeedRequest.newBuilder()
                    .setRead(ReadSeedFile.newBuilder()
                            .setName(name)
                            .setHeldBytes(heldBytes)
                            .setHeldCrc32C(heldCrc))
                    .build());
        }

        @Override
        public SeedChunk next() throws IOException {
            SeedResponse response = take();
            if (!response.hasChunk()) {
                throw new SeedRejectedException("a chunk was expected from " + address);
            }
            var wire = response.getChunk();
            return new SeedChunk(
                    wire.getPosition(),
                    wire.getData().asReadOnlyByteBuffer(),
                    wire.getCrc32C(),
                    wire.getLast(),
                    wire.getFileCrc32C());
        }

        private SeedResponse take() throws IOException {
            try {
                StreamEvent event = events.poll(READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                if (event == null) {
                    throw new SeedUnavailableException(
                            address + " sent nothing for " + READ_TIMEOUT.toSeconds() + " s");
                }
                SeedResponse response =
                        event.response().orElseThrow(() -> new SeedUnavailableException(address + ": " + event.end()));
                if (response.hasError()) {
                    throw new SeedUnavailableException(
                            address + ": " + response.getError().getMessage());
                }
                call.request(1);
                return response;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw (IOException) new InterruptedIOException("waiting for " + address).initCause(e);
            }
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
