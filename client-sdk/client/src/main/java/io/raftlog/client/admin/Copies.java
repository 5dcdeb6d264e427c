package io.raftlog.client.admin;

import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Reads and writes raw record batches for backups and mirrors, preserving offsets and timestamps. Futures fail with
 * {@link RefusedException} if a request was refused.
 *
 * <p>Thread-safe.
 */
@Unstable
public interface Copies {
    /**
     * An offset that a group has committed.
     *
     * @param copied whether {@link #commit} has written it, and not a consumer or a reset
     */
    record CommittedOffset(PartitionId partition, long offset, String metadata, boolean copied) {
        /** An offset as {@link #commit} writes it. */
        public CommittedOffset(PartitionId partition, long offset, String metadata) {
            this(partition, offset, metadata, true);
        }
    }

    /**
     * The end of a partition.
     *
     * @param offset the high watermark
     * @param openTransactions the first offset of each open transaction, by producer id
     */
    record End(long offset, Map<Long, Long> openTransactions) {}

    /**
     * The ends of partitions and the offsets of transactional groups. A transaction that was committed before the moment is complete in them,
     * and every other one is open at its ends or lies beyond them.
     *
     * @param consistent whether that holds. If not, only the ids of the groups are of use
     * @param timeMs milliseconds since 1970, by the cluster's clock
     * @param ends unavailable partitions are missing
     * @param groups the offsets of the groups that commit them in transactions, by group id
     */
    record Moment(
            boolean consistent, long timeMs, Map<PartitionId, End> ends, Map<String, List<CommittedOffset>> groups) {}

    /** Lists all topics, ordered by name. Includes every topic whose creation was acknowledged before this call. */
    CompletableFuture<List<Topic>> topics();

    /**
     * Returns those of these topic ids that the cluster remembers having deleted. A topic can also be missing for another reason, such as a
     * rollback. A cluster remembers its last 16,384 deletions, and nodes of 0.10.0 report none.
     */
    CompletableFuture<Set<UUID>> deletedAmong(Set<UUID> topicIds);

    /**
     * Returns a random number of each node that responds, which is new with each start. A clone has the files of its original, but none of
     * these numbers. Nodes of 0.10.0 report none.
     */
    CompletableFuture<Set<Long>> incarnations();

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

    /** Like {@link #endOffset}, with the transactions that are open there. */
    CompletableFuture<End> end(PartitionId partition);

    /**
     * Appends batches of another log to a mirrored topic. Each keeps its offsets and its timestamps, regardless of the topic's
     * settings. Fails with {@code COPY_REFUSED} if a batch does not begin at the end offset, which a retry of a successful
     * request does too. After any failure, the batches before the refused one may have been appended.
     *
     * @param source the topic's {@code mirror.source}
     * @param batches up to 1000 batches without a producer id, at most 16 MiB
     * @param logStartOffset the records below this offset are deleted after the append; 0 for none
     */
    CompletableFuture<Void> append(PartitionId partition, String source, List<ByteBuffer> batches, long logStartOffset);

    /**
     * Returns the highest offset up to this one to which a mirrored partition can be {@linkplain #truncate truncated}. It is 0 if the leader has
     * compacted or deleted the records there.
     *
     * @param source as for {@link #append}
     */
    CompletableFuture<Long> truncationPoint(PartitionId partition, String source, long offset);

    /**
     * Removes the records of a mirrored partition from a {@link #truncationPoint} on, inclusive. No replica may have compacted them. Fails with
     * {@code COPY_REFUSED} unless the log ends at {@code endOffset}, and has no open transaction. A retry is safe.
     */
    CompletableFuture<Void> truncate(PartitionId partition, String source, long offset, long endOffset);

    /**
     * Keeps the records from this offset on, inclusive, out of compaction while the topic is a mirror.
     *
     * @param offset {@link Long#MAX_VALUE} for no limit
     */
    CompletableFuture<Void> limitCompaction(PartitionId partition, String source, long offset);

    /**
     * Takes a moment of these topics. The cluster may delay commits for a few of its own round trips, and paces such delays.
     *
     * @param groupIds the groups of earlier moments
     */
    CompletableFuture<Moment> takeMoment(List<UUID> topicIds, Set<String> groupIds);

    /**
     * Reads which records of a partition a queue has finished, delayed and given up, in an opaque form.
     *
     * @param known an earlier result, which is not transferred again if it is still current; may be empty
     */
    CompletableFuture<ByteBuffer> exportQueue(String queue, PartitionId partition, ByteBuffer known);

    /**
     * Gives a queue an {@linkplain #exportQueue exported} state. Does nothing unless {@link #commitQueue} has created it, and no worker has
     * used it since. After a failure, some records may have the new state and others the old one.
     */
    CompletableFuture<Void> importQueue(String queue, PartitionId partition, ByteBuffer state);

    /**
     * Waits until every transaction that was decided before this call has its markers and its offsets. If two calls return the
     * same fingerprint, no transaction was committed or aborted between them.
     *
     * @param topicIds the topics whose markers are waited for, which the caller must be allowed to describe; empty for all
     */
    CompletableFuture<Long> awaitMarkers(List<UUID> topicIds);

    /**
     * Delays commits and aborts on all nodes that respond at once, for at most 5 s. Zero ends the delay. Only {@link
     * #awaitMarkers} tells whether it was complete.
     */
    CompletableFuture<Void> holdTransactions(Duration timeout);

    /** Returns the offsets of a group or a queue, except those of deleted topics; empty if there is no such group. */
    CompletableFuture<List<CommittedOffset>> offsets(String groupId);

    /**
     * Commits offsets for a group that has no members, and creates the group if necessary. Offsets beyond the end of a
     * partition are accepted, because Kafka clients can commit them and a backup may contain them. The commit may
     * succeed for some partitions and be refused for others.
     */
    CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets);

    /**
     * Like {@link #commit}, for a queue. It starts anew at these offsets, which must not be beyond the end of their partitions,
     * and forgets its dead records there.
     */
    CompletableFuture<Void> commitQueue(String queue, List<CommittedOffset> offsets);

    /**
     * Returns the explicitly set configs of all groups, by group id. A group id can have configs even if the group does
     * not exist.
     */
    CompletableFuture<Map<String, Map<String, String>>> groupConfigs();

    /** Sets some settings of a group, and returns those of {@code unset} to their defaults, atomically. The others are kept. */
    CompletableFuture<Void> alterGroupConfigs(String groupId, Map<String, String> configs, Set<String> unset);
}
