package io.raftlog.raft.state;

import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Reads a state from another node in chunks. If that node no longer has the state, it responds with the first chunk of
 * a newer one, and the download restarts.
 *
 * <p>Confined to the thread that completes the latest request.
 */
final class StateDownload {
    /** Sends an encoded {@link StateRequest} and completes with the encoded {@link StateChunk}. */
    @FunctionalInterface
    interface Source {
        CompletableFuture<ByteString> send(ByteString request);
    }

    /** Limits the restarts of a download whose source keeps replacing its state. */
    private static final int MAX_ATTEMPTS = 5;

    private final UUID groupId;
    private final Source source;
    private final CompletableFuture<ByteString> result = new CompletableFuture<>();
    private @Nullable StateChunk first;
    private ByteString received = ByteString.EMPTY;
    private int attempts;

    private StateDownload(UUID groupId, Source source) {
        this.groupId = groupId;
        this.source = source;
    }

    /**
     * Completes with the whole state, after checking its CRC; empty if there is none. Fails if a chunk cannot be
     * fetched.
     */
    static CompletableFuture<ByteString> start(UUID groupId, Source source) {
        var download = new StateDownload(groupId, source);
        download.requestNext();
        return download.result;
    }

    private void requestNext() {
        var request = new StateRequest(groupId, first == null ? 0 : first.stateId(), received.size());
        source.send(request.encode()).whenComplete((reply, failure) -> {
            try {
                if (failure == null) {
                    onChunk(StateChunk.decode(reply));
                } else {
                    result.completeExceptionally(failure);
                }
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
    }

    private void onChunk(StateChunk chunk) throws IOException {
        if (first == null || chunk.stateId() != first.stateId()) {
            restart(chunk);
        } else if (!chunk.isOfSameState(first)) {
            throw new IOException("a chunk has the id of this state, but another size or CRC");
        }
        received = received.concat(chunk.bytes());
        long missing = chunk.totalBytes() - received.size();
        if (missing < 0 || (missing > 0 && chunk.bytes().isEmpty())) {
            throw new IOException("received " + received.size() + " bytes of a state of " + chunk.totalBytes());
        }
        if (missing > 0) {
            requestNext();
        } else if (StateChunk.crcOf(received) == chunk.crc()) {
            result.complete(received);
        } else {
            throw new IOException("a state of " + chunk.totalBytes() + " bytes has a wrong CRC");
        }
    }

    private void restart(StateChunk chunk) throws IOException {
        attempts++;
        if (attempts > MAX_ATTEMPTS) {
            throw new IOException("the state was dropped " + MAX_ATTEMPTS + " times before it was read to its end");
        }
        first = chunk;
        received = ByteString.EMPTY;
    }
}
