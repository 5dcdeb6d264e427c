package io.raftlog.client.admin;

import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes raw record batches for backup and restore, preserving offsets and timestamps. Futures fail with
 * {@link RefusedException} if a request was refused.
 *
 * <p>Thread-safe.
 */
@Unstable
public interface Copies {
    /** An offset that a group has committed. */
    record CommittedOffset(PartitionId partition, long offset, String metadata) {}

    /** Lists all topics, ordered by name. Includes every topic whose creation was acknowledged before this call. */
    CompletableFuture<List<Topic>> topics();

    /** The log start offset of the partition. */
    CompletableFuture<Long> firstOffset(PartitionId partition);

    /** Returns the high watermark, which is above every record that was acknowledged before this call. */
    CompletableFuture<Long> endOffset(PartitionId partition);

    /**
     * Reads whole record batches in Kafka's format, starting with the batch that contains {@code offset}. Completes
     * with an empty buffer if no records arrive within 500 ms. Records of aborted transactions are omitted, and only
     * records below the last stable offset are returned.
     */
    CompletableFuture<ByteBuffer> read(PartitionId partition, long offset);

    /** Like {@link #read(PartitionId, long)}, but reads at most {@code maxBytes}, or one batch if that is larger. */
    CompletableFuture<ByteBuffer> read(PartitionId partition, long offset, int maxBytes);

    /** Allocates a new producer id. */
    CompletableFuture<Long> newProducerId();

    /**
     * Appends record batches that were {@linkplain #read read} from another log. Each batch keeps the number of offsets
     * that it covers and its timestamps, regardless of the topic's settings.
     *
     * <p>To make retries idempotent, all batches must carry the same {@linkplain #newProducerId new producer id} and
     * consecutive sequence numbers, and only one request may be in flight.
     *
     * @param batches 1 to 1000 batches, at most 16 MiB
     * @return the offset after the last batch
     */
    CompletableFuture<Long> append(PartitionId partition, List<ByteBuffer> batches);

    /** Returns the committed offsets of a group, except those of deleted topics. */
    CompletableFuture<List<CommittedOffset>> offsets(String groupId);

    /**
     * Commits offsets for a group that has no members, and creates the group if necessary. Offsets beyond the end of a
     * partition are accepted, because Kafka clients can commit them and a backup may contain them. The commit may
     * succeed for some partitions and be refused for others.
     */
    CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets);

    /**
     * Returns the explicitly set configs of all groups, by group id. A group id can have configs even if the group does
     * not exist.
     */
    CompletableFuture<Map<String, Map<String, String>>> groupConfigs();

    /** Changes the given settings of a group atomically. Its other settings are kept. */
    CompletableFuture<Void> setGroupConfigs(String groupId, Map<String, String> configs);
}
