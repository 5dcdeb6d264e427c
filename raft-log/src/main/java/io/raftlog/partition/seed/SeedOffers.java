package io.raftlog.partition.seed;

import java.io.IOException;
import java.util.UUID;

/**
 * Provides seeds of the local replicas to other nodes.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface SeedOffers {
    /**
     * Offers a replica's files; the caller closes the offer.
     *
     * @param atLeastIndex the checkpoint must include the Raft entries up to this index
     * @throws SeedUnavailableException if there is no such replica, or it has no such checkpoint
     */
    SeedContent offer(UUID groupId, long atLeastIndex) throws IOException;

    /** Like {@link #offer(UUID, long)}, but the seed may leave out the records below {@code heldOffset}. */
    default SeedContent offer(UUID groupId, long atLeastIndex, long heldOffset) throws IOException {
        return offer(groupId, atLeastIndex);
    }
}
