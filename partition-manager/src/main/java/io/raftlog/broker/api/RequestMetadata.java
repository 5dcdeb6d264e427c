package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.metadata.MetadataImage;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets all entries of one request, such as its topics, share one barrier (a no-op in the metadata group's log that
 * makes a read up to date). Barriers are rate-limited, so one barrier for each of thousands of entries would take
 * minutes. Futures fail like {@link MetadataAccess#freshImage}.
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
    public synchronized CompletableFuture<MetadataImage> freshImage() {
        if (barrier == null) {
            barrier = metadata.freshImage();
        }
        return barrier.thenApply(image -> metadata.image());
    }

    /** Returns the local image if it satisfies {@code sufficient}, and a fresh image otherwise. */
    public CompletableFuture<MetadataImage> image(Predicate<MetadataImage> sufficient) {
        MetadataImage local = metadata.image();
        return sufficient.test(local) ? CompletableFuture.completedFuture(local) : freshImage();
    }
}
