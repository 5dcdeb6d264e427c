package io.raftlog.client.internal;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Commits the offsets of a group member, one commit at a time, in the order of the calls. */
interface OffsetCommits {
    /**
     * Commits the offsets after all earlier commits have ended. The future fails with the first refusal.
     *
     * @param rewind whether an offset may be lower than the committed one
     */
    CompletableFuture<Void> commit(Map<OwnedPartition, Long> offsets, boolean rewind);
}
