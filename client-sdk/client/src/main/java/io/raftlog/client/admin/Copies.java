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

    /** All topics, by name, including each whose creation was acknowledged before this call. */
    CompletableFuture<List<Topic>> topics();

    /** The first offset kept. */
    CompletableFuture<Long> firstOffset(PartitionId partition);

    /** The offset after the last record. No record that was acknowledged before this call is beyond it. */
    CompletableFuture<Long> endOffset(PartitionId partition);

    /**
     * Whole record batches in Kafka's format, the first of which contains the offset. Waits half a second for records
     * if there are none, then completes without any. Records of aborted transactions are left out; those of open ones,
     * and all later ones, are read once the transaction has ended.
     */
    CompletableFuture<ByteBuffer> read(PartitionId partition, long offset);

    /** A producer id that was never used. */
    CompletableFuture<Long> newProducerId();

    /**
     * Appends record batches that were {@linkplain #read read} elsewhere. They take as many offsets as they did there,
     * and keep their timestamps whatever the topic's settings are. All must be written by one producer with a
     * {@linkplain #newProducerId new id}, in sequence, one request at a time. Retries are then idempotent.
     *
     * @param batches 1 to 1000, with 16 MiB at most
     * @return the offset after the last batch
     */
    CompletableFuture<Long> append(PartitionId partition, List<ByteBuffer> batches);

    /** The committed offsets of a group, in topics that exist. */
    CompletableFuture<List<CommittedOffset>> offsets(String groupId);

    /**
     * Commits offsets for a group that has no members, and creates the group if necessary. They may lie beyond the end
     * of their partitions, as those of Kafka clients may. All or some may be refused.
     */
    CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets);

    /** The settings of all groups that have any, by group id, without defaults. Such a group need not exist. */
    CompletableFuture<Map<String, Map<String, String>>> groupConfigs();

    /** Sets settings of a group, all or none. Its other settings stay. */
    CompletableFuture<Void> setGroupConfigs(String groupId, Map<String, String> configs);
}
