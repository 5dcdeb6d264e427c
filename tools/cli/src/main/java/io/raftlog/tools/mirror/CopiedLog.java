package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Topic;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tools.admin.output.CommandFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A partition of the target, for the procedures that read its tail and cut it off. Methods block. Each {@code from} is inclusive, and each
 * {@code end} exclusive.
 *
 * <p>Immutable.
 */
record CopiedLog(Copies copies, TopicPartition name, PartitionId id) {
    private static final Duration COMPACTION_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** A read without batches has waited for half a second. */
    private static final int MAX_EMPTY_READS = 60;

    interface BatchAction {
        void accept(RecordBatch batch) throws Exception;
    }

    long start() throws Exception {
        return Workers.await(copies.firstOffset(id));
    }

    long end() throws Exception {
        return Workers.await(copies.endOffset(id));
    }

    /** Passes the batches with committed records, beginning with the one that has {@code from}. */
    void forEachBatch(long from, long end, BatchAction action) throws Exception {
        int emptyReads = 0;
        for (long next = from; next < end; ) {
            long before = next;
            for (RecordBatch batch : RecordBatches.in(Workers.await(copies.read(id, next)))) {
                if (batch.count() > 0 && batch.baseOffset() < end) {
                    action.accept(batch);
                }
                next = batch.nextOffset();
            }
            emptyReads = next > before ? 0 : emptyReads + 1;
            if (emptyReads == MAX_EMPTY_READS) {
                throw CommandFailure.of(
                        ErrorCode.TIMED_OUT,
                        name + " cannot be read at offset " + next,
                        "see why:  raftlog cluster health");
            }
        }
    }

    /**
     * Returns the highest offset up to this one to which all replicas can be truncated; 0 if one of them has compacted the records there. It
     * stops their compaction until a mirror sets a new limit.
     *
     * @param mark the topic's {@code mirror.source}
     * @param needsAllReplicas false if a limit has kept the replicas that do not respond from compacting
     */
    long truncationPoint(
            Admin admin, Topic topic, String mark, long offset, boolean needsAllReplicas, MirrorClock clock)
            throws Exception {
        long point = Workers.await(copies.truncationPoint(id, mark, offset));
        if (!topic.effectiveConfigs().getOrDefault("cleanup.policy", "").contains(TopicConfigs.COMPACT)) {
            return point;
        }
        Workers.await(copies.limitCompaction(id, mark, 0));
        int needed = needsAllReplicas
                ? topic.partitions().get(id.partition()).replicas().size()
                : 1;
        long deadline = clock.nanoTime() + COMPACTION_TIMEOUT.toNanos();
        if (point <= 0) {
            return point;
        }
        while (true) {
            List<CompactionReport.Replica> replicas = Workers.await(admin.compaction(topic.name())).replicas().stream()
                    .filter(replica -> replica.partition() == id.partition())
                    .toList();
            if (replicas.stream().anyMatch(replica -> replica.firstDirtyOffset() > point)) {
                return 0;
            }
            if (replicas.size() >= needed
                    && replicas.stream().allMatch(replica -> replica.firstUncleanableOffset() == 0)) {
                return point;
            }
            if (clock.nanoTime() - deadline > 0) {
                throw CommandFailure.of(
                        ErrorCode.TIMED_OUT,
                        name + " is not cut, because a replica has not told how far it is compacted",
                        "see which one, and run this again when it is back:  raftlog cluster health");
            }
            clock.sleep(POLL_INTERVAL);
        }
    }

    static byte @Nullable [] bytesOf(@Nullable ByteBuffer buffer) {
        if (buffer == null) {
            return null;
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
