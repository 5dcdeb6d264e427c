package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import org.jspecify.annotations.Nullable;

/** Injected bugs in the producer's per-partition queue, {@code PartitionLane}. */
public final class LaneBugs {
    private LaneBugs() {}

    /** Drops the producer identity of a batch that may have been appended, so that its retry gets a new identity. */
    public static @Nullable ProducerIdentity noneIfDoubtful(ProducerBatch batch) {
        return batch.isInDoubt() ? null : batch.identity;
    }

    /** Reports an unknown outcome as a definite failure. */
    public static Failure definite(Failure failure) {
        return new Failure(failure.refusal(), true, failure.leader());
    }
}
