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
    private int level;
    private long deletedVersion;
    private long logStartOffset;

    public PartitionQueues(StoredQueues stored, long logStartOffset) {
        this.level = stored.getLevel();
        stored.getQueuesList().forEach(queue -> queues.put(queue.getName(), new QueueState(queue, isLevel1())));
        this.deletedVersion = stored.getDeletedVersion();
        this.logStartOffset = logStartOffset;
    }

    public StoredQueues toProto() {
        return StoredQueues.newBuilder()
                .setLevel(level)
                .setDeletedVersion(deletedVersion)
                .addAllQueues(queues.values().stream().map(QueueState::toProto).toList())
                .build();
    }

    /** Whether the rules of cluster level 1 still apply; see {@link StoredQueues#getLevel}. */
    public boolean isLevel1() {
        return level == 0;
    }

    public int size() {
        return queues.size();
    }

    /** The number of queues that count for this principal. */
    public long countOf(String owner) {
        return queues.values().stream()
                .filter(state -> state.owner().equals(owner))
                .count();
    }

    public boolean contains(String queue) {
        return queues.containsKey(queue);
    }

    /** Whether the queue exists, a mirror has set its state, and no worker has changed it. */
    public boolean isCopied(String queue) {
        return contains(queue) && get(queue).isCopied();
    }

    /**
     * The version that a call of the coordinator must exceed. A deleted queue leaves no trace of its own, so the latest deletion
     * of any queue counts for it.
     */
    public long version(String queue) {
        QueueState state = queues.get(queue);
        return state == null ? deletedVersion : state.version();
    }

    /** The principal for whose share of the heap a queue counts. */
    public String owner(String queue) {
        return get(queue).owner();
    }

    QueueState get(String queue) {
        return Objects.requireNonNull(queues.get(queue), queue);
    }

    long logStartOffset() {
        return logStartOffset;
    }

    public void evolve(QueueChange change) {
        if (change.getLevel() > level) {
            level = change.getLevel();
            queues.values().forEach(QueueState::leaveLevel1);
        }
        if (change.hasReset()) {
            queues.put(
                    change.getQueue(),
                    new QueueState(
                            StoredQueues.Queue.newBuilder()
                                    .setName(change.getQueue())
                                    .setOwner(change.getReset().getOwner())
                                    .setNext(Math.max(
                                            logStartOffset, change.getReset().getOffset()))
                                    .setCopied(change.getReset().getCopied())
                                    .build(),
                            isLevel1()));
        }
        QueueState state = queues.get(change.getQueue());
        if (state != null) {
            state.raiseVersion(change.getVersion());
            change.getRangesList().forEach(range -> state.evolve(range, logStartOffset));
            if (change.getCopied()) {
                state.markCopied();
            }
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

    /** Follows a truncation of the whole log, or the return of remote segments that were lost. */
    public void lowerLogStart(long offset) {
        logStartOffset = Math.min(logStartOffset, offset);
    }

    /** Reports the owner and the estimated heap bytes of each queue. */
    public void forEachHeap(ObjLongConsumer<String> action) {
        queues.values().forEach(state -> action.accept(state.owner(), state.heapBytes()));
    }
}
