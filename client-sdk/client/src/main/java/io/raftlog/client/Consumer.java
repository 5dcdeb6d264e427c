package io.raftlog.client;

import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Reads records, either from partitions that the application assigns, or as a member of a consumer group
 * ({@link ConsumerBuilder#group}). In a group, each partition is read by one member. A consumer receives only records
 * that are on disk on a majority of replicas, so a record that it has received is never lost. Records are delivered
 * once and in offset order. The records of a transaction are visible once it is committed; those of an aborted
 * transaction never are.
 *
 * <p>The position of a partition is the offset of the record that the next {@link #poll} returns first. Records after
 * it are prefetched in the background, up to {@link ConsumerBuilder#prefetchBytes}.
 *
 * <p>A group member sends heartbeats from a background thread, so slow processing does not end its session; see
 * {@link ConsumerBuilder#progressTimeout}. In a rebalance only the partitions that move are paused. After a crash,
 * records from the committed offset on are read again: none is skipped, some may be processed twice.
 *
 * <p>Confined to one thread at a time, except for {@link #wakeup} and {@link #membership}. Calls that query the cluster
 * throw {@link RefusedException} after the request timeout.
 */
public interface Consumer<K, V> extends AutoCloseable {
    /**
     * Replaces the assignment with the given partitions. Partitions that were already assigned keep their position. New
     * partitions start at the position given by {@link ConsumerBuilder#startFrom}.
     */
    void assign(Collection<TopicPartition> partitions);

    /** Reads all partitions of the topic. Partitions added later are read from their beginning. */
    void assignTopic(String topic);

    /**
     * Replaces this group member's subscription with the given topics. The call is refused if a topic does not exist.
     * Partitions are assigned during later polls.
     */
    void subscribe(Collection<String> topics);

    /** Subscribes this group member to all topics that match the pattern, including topics that are created later. */
    void subscribe(TopicPattern pattern);

    /** Returns the partitions that are currently assigned to this consumer. */
    Set<TopicPartition> assignment();

    /**
     * Returns the next records, waiting at most {@code timeout} if none are available. The result is empty after a
     * timeout or a {@link #wakeup}. If reading a partition fails, its position is unchanged and a later poll retries.
     * Other partitions are not affected.
     *
     * @throws OffsetOutOfRangeException if a position is below the log start offset or beyond the end offset, and
     *     {@link ConsumerBuilder#onTruncated} is {@link OnTruncated#FAIL}
     */
    ConsumerRecords<K, V> poll(Duration timeout);

    /** Sets the position: the next poll returns this partition's records from {@code offset}, inclusive. */
    void seek(TopicPartition partition, long offset);

    /** Sets the position to the log start offset: the first record that is retained. */
    void seekToBeginning(Collection<TopicPartition> partitions);

    /** Sets the position to the current {@linkplain #endOffsets end offset}. */
    void seekToEnd(Collection<TopicPartition> partitions);

    /**
     * Seeks to the first record whose timestamp is at or after {@code time}, or to the end offset if there is no such
     * record.
     */
    void seekToTime(Instant time, Collection<TopicPartition> partitions);

    /** The offset of the next record that poll returns. */
    long position(TopicPartition partition);

    /**
     * Suspends the delivery of records from these partitions until {@link #resume} is called. Their positions do not
     * change.
     */
    void pause(Collection<TopicPartition> partitions);

    void resume(Collection<TopicPartition> partitions);

    /** The log start offset of each partition. The partitions need not be assigned. */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions);

    /**
     * Returns the last stable offset of each partition. This is the first offset of the oldest open transaction, if
     * there is one. Without an open transaction, the result is greater than the offset of every record that was
     * acknowledged before this call.
     */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /**
     * Looks up, for each partition, the first record whose timestamp is at or after the given time. The value is empty
     * for a partition that has no such record.
     */
    Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(Map<TopicPartition, Instant> times);

    /**
     * Commits the offsets of all records that {@link #poll} has returned, and blocks until the commit is acknowledged.
     *
     * @throws RefusedException if a partition has been reassigned to another member, or the group has removed this
     *     member
     * @throws OutcomeUnknownException if there was no response, in which case the offsets may have been committed
     */
    void commitSync();

    /** Like {@link #commitSync()}, but commits the given offsets. Each is the offset of the next record to process. */
    void commitSync(Map<TopicPartition, Long> nextOffsets);

    /** Like {@link #commitSync()}, but does not wait. Commits are sent in the order of the calls. */
    CompletableFuture<Void> commitAsync();

    CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> nextOffsets);

    /**
     * Commits these offsets even if they are lower than the committed ones, and continues reading from them. No other
     * method can move a committed offset backward.
     */
    void rewind(Map<TopicPartition, Long> nextOffsets);

    /** The committed offsets of the group. Partitions without a committed offset are omitted. */
    Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions);

    /** Returns this consumer's group membership, or empty if it has no group. May be called from any thread. */
    Optional<GroupMembership> membership();

    /**
     * Makes the poll in progress return immediately, or the next poll if none is in progress. May be called from any
     * thread.
     */
    void wakeup();

    /**
     * Closes the consumer and leaves its group. If automatic commits are enabled, the offsets of processed records are
     * committed first. The records of the last poll do not count as processed, because records count as processed only
     * when the next poll begins.
     */
    @Override
    void close();
}
