package io.raftlog.metadata;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The other members of the metadata group.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface MetadataMembers {
    /** Fetches another member's state (see {@link MetadataStateMachine#stateBytes}); empty if it has none yet. */
    CompletableFuture<Optional<ByteBuffer>> stateOf(int nodeId);
}
