package io.raftlog.metadata;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the whole metadata state from another member.
 *
 * <p>Thread-safe.
 */
final class MetadataSeed {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataSeed.class);

    private final MetadataMembers members;
    private boolean inFlight;
    private @Nullable MetadataSnapshot received;

    MetadataSeed(MetadataMembers members) {
        this.members = members;
    }

    /**
     * Returns the received state if it includes the entry at {@code atLeastIndex}. Otherwise requests the state from
     * the leader, unless a request is in flight.
     */
    synchronized Optional<MetadataSnapshot> ready(int leaderId, long atLeastIndex) {
        if (received != null && received.applied().index() >= atLeastIndex) {
            return Optional.of(received);
        }
        if (!inFlight) {
            inFlight = true;
            members.stateOf(leaderId).whenComplete((state, failure) -> {
                if (failure == null) {
                    onResponse(leaderId, state);
                } else {
                    onFailure(leaderId, failure);
                }
            });
        }
        return Optional.empty();
    }

    private synchronized void onResponse(int leaderId, Optional<ByteBuffer> state) {
        inFlight = false;
        try {
            received = state.map(MetadataSnapshotCodec::decode).orElse(null);
        } catch (IllegalArgumentException e) {
            LOG.warn("node {} sent an invalid copy of the metadata", leaderId, e);
        }
    }

    private synchronized void onFailure(int leaderId, Throwable failure) {
        inFlight = false;
        LOG.info("cannot get the metadata from node {}: {}", leaderId, failure.toString());
    }
}
