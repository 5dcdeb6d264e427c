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
 * Reads records, either from partitions that the application assigns, or as a member of a consumer group ({@link
 * ConsumerBuilder#group}), where each partition is read by one member. A consumer sees only records that are on disk on
 * a majority of replicas, in offset order, each once. A record that was seen does not disappear. The records of a
 * transaction are visible once it is committed; those of an aborted transaction never are.
 *
 * <p>The position of a partition is the offset of the record that the next {@link #poll} returns first. Records after
 * it are prefetched in the background, up to {@link ConsumerBuilder#prefetchBytes}.
 *
 * <p>A group member sends heartbeats from a thread of its own, so processing may take long; see {@link
 * ConsumerBuilder#progressTimeout}. In a rebalance only the partitions that move are paused. After a crash, records
 * from the committed offset on are read again: none is skipped, some may be processed twice.
 *
 * <p>Confined to one thread at a time, except for {@link #wakeup} and {@link #membership}. Calls that query the cluster
 * throw {@link RefusedException} after the request timeout.
 */
public interface Consumer<K, V> extends AutoCloseable {
    /**
     * Reads exactly these partitions from now on. Partitions that were assigned before keep their position; new ones
     * begin where {@link ConsumerBuilder#startFrom} says.
     */
    void assign(Collection<TopicPartition> partitions);

    /** Reads all partitions of the topic. Partitions added later are read from their beginning. */
    void assignTopic(String topic);

    /**
     * Reads these topics as a member of the group, and no others from now on. Refused if a topic does not exist.
     * Partitions are assigned during later polls.
     */
    void subscribe(Collection<String> topics);

    /** Reads all topics whose name matches, including topics created later, as a member of the group. */
    void subscribe(TopicPattern pattern);

    /** The partitions that are assigned now. */
    Set<TopicPartition> assignment();

    /**
     * Returns the next records; waits at most {@code timeout} for the first one. Empty if none came in time, or after
     * {@link #wakeup}. If reading one partition fails, its position stays where it was, other partitions are not
     * affected, and a later poll tries again.
     *
     * @throws OffsetOutOfRangeException if there is nothing to read at a position, because it was deleted or is beyond
     *     the end, and {@link ConsumerBuilder#onTruncated} is {@link OnTruncated#FAIL}
     */
    ConsumerRecords<K, V> poll(Duration timeout);

    /** Sets the position: the next poll returns this partition's records from {@code offset}, inclusive. */
    void seek(TopicPartition partition, long offset);

    /** Sets the position to the log start offset: the first record that is retained. */
    void seekToBeginning(Collection<TopicPartition> partitions);

    /** Sets the position to the current end, see {@link #endOffsets}. */
    void seekToEnd(Collection<TopicPartition> partitions);

    /** Sets the position to the first record with this timestamp or a later one, or to the end if there is none. */
    void seekToTime(Instant time, Collection<TopicPartition> partitions);

    /** The offset of the next record that poll returns. */
    long position(TopicPartition partition);

    /** Returns no records of these partitions until {@link #resume}. Their positions do not change. */
    void pause(Collection<TopicPartition> partitions);

    void resume(Collection<TopicPartition> partitions);

    /** The log start offset of each partition. The partitions need not be assigned. */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions);

    /**
     * For each partition, the offset after the last readable record. Every record that was acknowledged before this
     * call lies below it, unless an open transaction begins earlier: then it is the first offset of that transaction.
     */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /** The first record at or after each time; empty if there is none. */
    Map<TopicPartition, Optional<OffsetAndTimestamp>> offsetsForTimes(Map<TopicPartition, Instant> times);

    /**
     * Commits everything that polls have returned, and blocks until the commit is acknowledged.
     *
     * @throws RefusedException if a partition is assigned to another member by now, or the group has removed this
     *     member
     * @throws OutcomeUnknownException if there was no response: the offsets may have been committed
     */
    void commitSync();

    /** Commits the given offsets, each of which names the next record to process. See {@link #commitSync()}. */
    void commitSync(Map<TopicPartition, Long> nextOffsets);

    /** Like {@link #commitSync()}, but does not wait. Commits are sent in the order of the calls. */
    CompletableFuture<Void> commitAsync();

    CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> nextOffsets);

    /**
     * Commits these offsets even if they are lower than the committed ones, and continues reading from them. No other
     * method can move a committed offset backward.
     */
    void rewind(Map<TopicPartition, Long> nextOffsets);

    /** The committed offsets of the group. Partitions without one are left out. */
    Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions);

    /** This consumer as a member of its group; empty if it is in none. May be called from any thread. */
    Optional<GroupMembership> membership();

    /** Makes the current poll, or else the next one, return at once. May be called from any thread. */
    void wakeup();

    /**
     * Closes the consumer. With automatic commits, a group member first commits what is processed. The records of the
     * last poll are not included, because no later poll has confirmed them. Then the member leaves the group.
     */
    @Override
    void close();
}
