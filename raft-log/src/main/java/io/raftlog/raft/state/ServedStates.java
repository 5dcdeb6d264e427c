package io.raftlog.raft.state;

import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Serves the states of this node's state machines in chunks. At most one state per group is cached and shared by all
 * readers, until one reader has reached its end or it has been idle for a while.
 *
 * <p>Thread-safe.
 */
final class ServedStates {
    /** Serializes the state of a group's state machine; empty if it provides none. */
    @FunctionalInterface
    interface Source {
        ByteString stateOf(UUID groupId) throws IOException;
    }

    /** The cached state of one group. Its fields are guarded by the object's own lock. */
    private static final class Cached {
        long id;

        @Nullable
        ByteString state;

        int crc;
        long requests;
    }

    private final Source source;
    private final int chunkBytes;
    private final Executor expiry;
    private final Map<UUID, Cached> cache = new ConcurrentHashMap<>();

    /**
     * @param chunkBytes largest chunk
     * @param expiry runs a delayed task that drops a state which is no longer read
     */
    ServedStates(Source source, int chunkBytes, Executor expiry) {
        this.source = source;
        this.chunkBytes = chunkBytes;
        this.expiry = expiry;
    }

    /** The requested chunk. If that state is no longer cached, the first chunk of the current one. */
    StateChunk chunk(StateRequest request) throws IOException {
        UUID groupId = request.groupId();
        Cached cached = cache.computeIfAbsent(groupId, id -> new Cached());
        synchronized (cached) {
            // Create the state under the lock, so that two concurrent requests do not create it twice.
            ByteString state = cached.state == null ? create(groupId, cached) : cached.state;
            long from = cached.id == request.stateId() ? request.offset() : 0;
            if (from < 0 || from > state.size()) {
                throw new IOException(
                        "the state of group " + groupId + " has " + state.size() + " bytes, none at " + from);
            }
            int end = (int) Math.min(from + chunkBytes, state.size());
            cached.requests++;
            if (end == state.size()) {
                drop(groupId, cached);
            }
            return new StateChunk(cached.id, state.size(), cached.crc, state.substring((int) from, end));
        }
    }

    private ByteString create(UUID groupId, Cached cached) throws IOException {
        try {
            ByteString state = source.stateOf(groupId);
            if (state.size() > StateChunk.MAX_STATE_BYTES) {
                throw new IOException("the state of group " + groupId + " has " + state.size()
                        + " bytes, more than the " + StateChunk.MAX_STATE_BYTES + " that a node takes");
            }
            cached.id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
            cached.crc = StateChunk.crcOf(state);
            cached.state = state;
            dropIfIdle(groupId, cached, cached.requests + 1);
            return state;
        } finally {
            if (cached.state == null) {
                cache.remove(groupId, cached);
            }
        }
    }

    private void dropIfIdle(UUID groupId, Cached cached, long requestsBefore) {
        expiry.execute(() -> {
            synchronized (cached) {
                if (cached.requests == requestsBefore || cached.state == null) {
                    drop(groupId, cached);
                } else {
                    dropIfIdle(groupId, cached, cached.requests);
                }
            }
        });
    }

    private void drop(UUID groupId, Cached cached) {
        cache.remove(groupId, cached);
        // The scheduled task that checks for readers still refers to this object, so only the bytes are released.
        cached.state = null;
    }
}
