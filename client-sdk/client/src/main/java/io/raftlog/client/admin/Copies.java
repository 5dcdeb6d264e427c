package io.raftlog.client.admin;

import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes raw record batches, to back up a cluster and to restore it: records keep their offsets and
 * timestamps. Futures fail with {@link RefusedException} if a request was refused.
 *
 * <p>Thread-safe.
 */
public interface Copies {
    /** An offset that a group has committed. */
    record CommittedOffset(PartitionId partition, long offset, String metadata) {}

    /** All topics, by name. Includes every topic whose creation was acknowledged before this call. */
    CompletableFuture<List<Topic>> topics();

    /** The log start offset of the partition. */
    CompletableFuture<Long> firstOffset(PartitionId partition);

    /** The offset after the last record. No record that was acknowledged before this call is beyond it. */
    CompletableFuture<Long> endOffset(PartitionId partition);

    /**
     * Whole record batches in Kafka's format, the first of which contains the offset. Waits half a second for records
     * if there are none, then completes with an empty buffer. Records of aborted transactions are left out. Records of
     * an open transaction, and all records after them, can be read once the transaction has ended.
     */
    CompletableFuture<ByteBuffer> read(PartitionId partition, long offset);

    /** A producer id that was never used. */
    CompletableFuture<Long> newProducerId();

    /**
     * Appends record batches that were {@linkplain #read read} from another log. Each batch spans as many offsets as it
     * did there, and keeps its timestamps regardless of the topic's settings. All batches must carry the same
     * {@linkplain #newProducerId new producer id} and consecutive sequences, and be sent one request at a time. Retries
     * are then idempotent.
     *
     * @param batches 1 to 1000 batches, at most 16 MiB
     * @return the offset after the last batch
     */
    CompletableFuture<Long> append(PartitionId partition, List<ByteBuffer> batches);

    /** The committed offsets of a group, in topics that exist. */
    CompletableFuture<List<CommittedOffset>> offsets(String groupId);

    /**
     * Commits offsets for a group that has no members, and creates the group if necessary. The offsets may lie beyond
     * the end of their partitions, because Kafka clients can commit such offsets. All or some of them may be refused.
     */
    CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets);

    /** The settings of all groups that have any, by group id, without defaults. Such a group need not exist. */
    CompletableFuture<Map<String, Map<String, String>>> groupConfigs();

    /** Changes the given settings of a group atomically. Its other settings are kept. */
    CompletableFuture<Void> setGroupConfigs(String groupId, Map<String, String> configs);
}
