package io.raftlog.broker.cluster.feed;

import com.google.protobuf.ByteString;
import io.raftlog.metadata.FeedLog;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.v1.FeedChanges;
import io.raftlog.metadata.v1.FeedChunk;
import io.raftlog.metadata.v1.FeedRequest;
import io.raftlog.metadata.v1.FeedResponse;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Serves the feed on a voter. Each observer has a stream, on which it asks for the changes after its index.
 *
 * <p>Thread-safe.
 */
public final class FeedSender implements PeerPort.StreamHandler<FeedRequest, FeedResponse> {
    public static final PeerPort.Method<FeedRequest, FeedResponse> METHOD =
            new PeerPort.Method<>("metadata-feed", FeedRequest.parser(), FeedResponse.parser());

    /** A request is answered after this time even if nothing has changed, so that the observer knows the leader. */
    private static final Duration MAX_WAIT = Duration.ofMillis(500);

    /** Each transfer of the whole state holds an encoded copy of it. */
    private static final int MAX_STATE_TRANSFERS = 2;

    private static final Duration TRANSFER_QUEUE_TIMEOUT = Duration.ofSeconds(2);

    /** A slower transfer is ended, because other observers wait for its permit. */
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(30);

    private static final int CHUNK_BYTES = 1 << 20;

    private final Supplier<Optional<MetadataStateMachine>> replica;
    private final IntSupplier leaderId;
    private final Semaphore transfers = new Semaphore(MAX_STATE_TRANSFERS, true);

    /**
     * @param replica this node's replica of the metadata; empty unless it votes and is trusted
     * @param leaderId the leader that the replica follows; 0 if it has none
     */
    public FeedSender(Supplier<Optional<MetadataStateMachine>> replica, IntSupplier leaderId) {
        this.replica = replica;
        this.leaderId = leaderId;
    }

    /** Serves requests until the observer closes the stream, or this node no longer votes. */
    @Override
    public void serve(PeerPort.Stream<FeedResponse, FeedRequest> stream) throws IOException {
        try {
            while (true) {
                respond(stream.receive().getIndex(), stream);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while serving the feed");
        }
    }

    private void respond(long index, PeerPort.Stream<FeedResponse, FeedRequest> stream)
            throws IOException, InterruptedException {
        MetadataStateMachine machine = replica.get()
                .orElseThrow(() -> new IOException(
                        "this node does not vote in the metadata group, or its metadata is unconfirmed"));
        FeedLog feed = machine.feed();
        feed.await(index, MAX_WAIT);
        Optional<FeedChanges> changes = feed.after(index);
        if (changes.isPresent()) {
            stream.send(response().setChanges(changes.get()).build());
            return;
        }
        if (!transfers.tryAcquire(TRANSFER_QUEUE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new IOException("this node is already sending its state to " + MAX_STATE_TRANSFERS + " observers");
        }
        var sent = new CompletableFuture<Void>();
        sent.orTimeout(TRANSFER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).whenComplete((done, timeout) -> {
            if (timeout != null) {
                stream.close();
            }
        });
        try {
            send(machine.observerState().orElseThrow(() -> new IOException("this node has no metadata yet")), stream);
        } finally {
            sent.complete(null);
            transfers.release();
        }
    }

    private void send(ByteString state, PeerPort.Stream<FeedResponse, FeedRequest> stream) throws IOException {
        for (int start = 0; start < state.size(); start += CHUNK_BYTES) {
            int end = Math.min(start + CHUNK_BYTES, state.size());
            stream.send(response()
                    .setChunk(FeedChunk.newBuilder()
                            .setData(state.substring(start, end))
                            .setLast(end == state.size()))
                    .build());
        }
    }

    private FeedResponse.Builder response() {
        return FeedResponse.newBuilder().setLeaderId(leaderId.getAsInt());
    }
}
