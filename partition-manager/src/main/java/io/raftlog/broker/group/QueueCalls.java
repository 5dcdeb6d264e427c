package io.raftlog.broker.group;

import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.QueueCall;
import io.raftlog.protocol.v1.QueueStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Takes the coordinator's calls about a queue to the leader of a partition, whichever node that is.
 *
 * <p>Thread-safe.
 */
public interface QueueCalls {
    /** Fails with {@link RequestException}. A call that has failed may still take effect. */
    CompletableFuture<QueueStatus> call(PartitionId partition, QueueCall call);
}
