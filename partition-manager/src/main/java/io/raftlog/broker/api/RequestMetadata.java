package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.metadata.MetadataImage;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The metadata for the entries of one request, which share one barrier. Barriers are paced, so a request with thousands
 * of entries would otherwise take minutes. Futures fail like {@link MetadataAccess#freshImage}.
 *
 * <p>Thread-safe.
 */
public final class RequestMetadata {
    private final MetadataAccess metadata;
    private @Nullable CompletableFuture<MetadataImage> barrier;

    RequestMetadata(MetadataAccess metadata) {
        this.metadata = metadata;
    }

    /** Returns an image that includes every change committed before the request arrived. */
    synchronized CompletableFuture<MetadataImage> freshImage() {
        if (barrier == null) {
            barrier = metadata.freshImage();
        }
        return barrier.thenApply(image -> metadata.image());
    }

    /** Returns the local image if it has what the entry needs, and a fresh image otherwise. */
    public CompletableFuture<MetadataImage> image(Predicate<MetadataImage> sufficient) {
        MetadataImage local = metadata.image();
        return sufficient.test(local) ? CompletableFuture.completedFuture(local) : freshImage();
    }
}
