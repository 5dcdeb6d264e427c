package io.raftlog.broker.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.Throttle;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.ReplicationQuota;
import io.raftlog.model.PartitionId;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces one {@link ReplicationQuota} of this node. A changed rate applies to running seeds too.
 *
 * <p>Thread-safe.
 */
public final class SeedThrottle {
    private final ReplicationQuota quota;
    private final int nodeId;
    private final Supplier<MetadataImage> images;

    @GuardedBy("this")
    private long bytesPerSecond;

    @GuardedBy("this")
    private @Nullable Throttle shared;

    public SeedThrottle(ReplicationQuota quota, int nodeId, Supplier<MetadataImage> images) {
        this.quota = quota;
        this.nodeId = nodeId;
        this.images = images;
    }

    /** The throttle for the seed of a partition. */
    public IoThrottle of(UUID groupId) {
        return bytes -> quota.bytesPerSecond(images.get(), PartitionId.fromUuid(groupId), nodeId)
                .map(rate -> at(rate).acquire(bytes))
                .orElse(true);
    }

    private synchronized Throttle at(long rate) {
        if (shared == null || rate != bytesPerSecond) {
            shared = new Throttle(rate);
            bytesPerSecond = rate;
        }
        return shared;
    }
}
