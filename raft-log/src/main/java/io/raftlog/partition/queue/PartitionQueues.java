package io.raftlog.partition.queue;

import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.StoredQueues;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;

/**
 * The replicated state of all queues of a partition. It is pure, so replicas that apply the same changes have equal state.
 *
 * <p>Not thread-safe.
 */
public final class PartitionQueues {
    private final Map<String, QueueState> queues = new TreeMap<>();
    private long deletedVersion;
    private long logStartOffset;

    public PartitionQueues(StoredQueues stored, long logStartOffset) {
        stored.getQueuesList().forEach(queue -> queues.put(queue.getName(), new QueueState(queue)));
        this.deletedVersion = stored.getDeletedVersion();
        this.logStartOffset = logStartOffset;
    }

    public StoredQueues toProto() {
        return StoredQueues.newBuilder()
                .setDeletedVersion(deletedVersion)
                .addAllQueues(queues.values().stream().map(QueueState::toProto).toList())
                .build();
    }

    public int size() {
        return queues.size();
    }

    public boolean contains(String queue) {
        return queues.containsKey(queue);
    }

    /**
     * The version that a call of the coordinator must exceed. A deleted queue leaves no trace of its own, so the latest deletion
     * of any queue counts for it.
     */
    public long version(String queue) {
        QueueState state = queues.get(queue);
        return state == null ? deletedVersion : state.version();
    }

    QueueState get(String queue) {
        return Objects.requireNonNull(queues.get(queue), queue);
    }

    long logStartOffset() {
        return logStartOffset;
    }

    public void evolve(QueueChange change) {
        if (change.hasReset()) {
            queues.put(
                    change.getQueue(),
                    new QueueState(StoredQueues.Queue.newBuilder()
                            .setName(change.getQueue())
                            .setOwner(change.getReset().getOwner())
                            .setNext(Math.max(logStartOffset, change.getReset().getOffset()))
                            .setCopied(change.getReset().getCopied())
                            .build()));
        }
        QueueState state = queues.get(change.getQueue());
        if (state != null) {
            state.raiseVersion(change.getVersion());
            change.getRangesList().forEach(range -> state.evolve(range, logStartOffset));
        }
        if (change.getDelete()) {
            queues.remove(change.getQueue());
            deletedVersion = Math.max(deletedVersion, change.getVersion());
        }
    }

    public void advanceLogStart(long offset) {
        if (offset > logStartOffset) {
            logStartOffset = offset;
            queues.values().forEach(state -> state.advanceLogStart(offset));
        }
    }

    /** Reports the owner and the estimated heap bytes of each queue. */
    public void forEachHeap(ObjLongConsumer<String> action) {
        queues.values().forEach(state -> action.accept(state.owner(), state.heapBytes()));
    }
}
