package io.raftlog.broker.cluster;

import io.raftlog.budget.UserShare;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.model.SecurityMode;
import io.raftlog.partition.ProducerIdTag;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Allocates producer ids from blocks that the metadata group assigns to this node. The unused ids of a block are lost
 * when the node stops.
 *
 * <p>Thread-safe.
 */
public final class ProducerIds {
    private static final int BLOCK_SIZE = 1000;

    /** Older nodes compare whole producer ids to find the transactions from before a recovery. */
    private static final int TAG_LEVEL = 3;

    private final int nodeId;
    private final MetadataAccess metadata;

    private long next;
    private long end;

    /** Completes when the requested block has arrived; null if no request is in flight. */
    private @Nullable CompletableFuture<Void> refill;

    public ProducerIds(int nodeId, MetadataAccess metadata) {
        this.nodeId = nodeId;
        this.metadata = metadata;
    }

    /**
     * Returns a producer id that is unique in the cluster, and that no other user can use unless the cluster is open. Fails with a {@code
     * RequestException} if no block can be obtained.
     */
    public CompletableFuture<Long> nextFor(String principal) {
        return nextNumber().thenApply(number -> {
            MetadataImage image = metadata.image();
            return image.level() >= TAG_LEVEL && image.access().mode() != SecurityMode.OPEN
                    ? ProducerIdTag.add(number, principal)
                    : number;
        });
    }

    /** Like {@link #nextFor}, for a transactional id. No user can use the result outside transactions. */
    public CompletableFuture<Long> nextTransactional() {
        return nextFor(UserShare.NO_OWNER);
    }

    private CompletableFuture<Long> nextNumber() {
        CompletableFuture<Void> block;
        boolean first;
        synchronized (this) {
            if (next < end) {
                return CompletableFuture.completedFuture(next++);
            }
            first = refill == null;
            if (refill == null) {
                refill = new CompletableFuture<>();
            }
            block = refill;
        }
        if (first) {
            requestBlock(block);
        }
        return block.thenCompose(arrived -> nextNumber());
    }

    private void requestBlock(CompletableFuture<Void> block) {
        metadata.propose(Commands.allocateProducerIds(nodeId, BLOCK_SIZE))
                .thenApply(MetadataReply.ProducerIds.class::cast)
                .whenComplete((ids, failure) -> {
                    synchronized (this) {
                        refill = null;
                        if (failure == null) {
                            next = ids.first();
                            end = ids.end();
                        }
                    }
                    if (failure == null) {
                        block.complete(null);
                    } else {
                        block.completeExceptionally(failure);
                    }
                });
    }
}
