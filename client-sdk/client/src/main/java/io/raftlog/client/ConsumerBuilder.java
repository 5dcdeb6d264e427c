package io.raftlog.client;

import java.time.Duration;

/** Settings of a new consumer. Confined to one thread. */
public interface ConsumerBuilder<K, V> {
    /**
     * Sets where to start reading a partition that has no position. Default: the log start offset.
     *
     * <p>In a group, this applies to partitions without a committed offset. If the consumer starts at a time or at the
     * end, it commits the resulting offset immediately. The partition's next owner then starts at the same offset. A
     * partition that was added after the group began to read its topic is always read from its beginning.
     */
    ConsumerBuilder<K, V> startFrom(StartFrom start);

    /** Sets what happens if the position is out of range. Default: {@link OnTruncated#FAIL}. */
    ConsumerBuilder<K, V> onTruncated(OnTruncated policy);

    /** The maximum number of records that one poll returns. Default: 10,000. */
    ConsumerBuilder<K, V> maxPollRecords(int records);

    /** Sets the prefetch limits in bytes, per partition and in total. Default: 4 MiB and 32 MiB. */
    ConsumerBuilder<K, V> prefetchBytes(int perPartition, long total);

    /** How long a node may hold a fetch while it waits for new records. Default: 500 ms. */
    ConsumerBuilder<K, V> fetchMaxWait(Duration wait);

    /** How many bytes of new records a node waits for before it responds to a fetch. Default: 1 byte; at most 1 MiB. */
    ConsumerBuilder<K, V> fetchMinBytes(int bytes);

    /**
     * Reads from replicas in this rack, the {@code node.rack} of their nodes, even if they are followers (KIP-392). A
     * partition is read from its leader while the rack has no replica that is up to date. The records and their order
     * are the same either way. Default: no rack, so all partitions are read from their leaders.
     */
    ConsumerBuilder<K, V> rack(String rack);

    /** Joins this consumer group, which then assigns the partitions. Default: no group. */
    ConsumerBuilder<K, V> group(String groupId);

    /**
     * Makes the consumer a worker of this queue, in place of {@link #group}. Any number of workers take single records, in no
     * order, and each record is acknowledged by itself (KIP-932). A queue reads committed records, and needs {@link #handle}.
     *
     * <p>A handler that returns finishes its record. If it throws, any worker gets the record again after the next of {@link
     * HandlerOptions#retryDelays}. After the last one the record is dead, or goes to the dead letter topic. A record is also
     * delivered again if its worker dies, and possibly if its partition's leader fails. After
     * five such deliveries it is dead. A handler that exceeds {@link #progressTimeout} is interrupted, and
     * loses its lock.
     *
     * <p>{@link #startFrom} applies when the queue first reads a topic. The settings for commits, rebalances, racks and
     * prefetching do not apply.
     */
    ConsumerBuilder<K, V> queue(String name);

    /**
     * Makes the consumer a static member with the given instance id (KIP-345). If a static member restarts within the
     * session timeout, it keeps its partitions without a rebalance. A second consumer with the same instance id is
     * refused. Default: none.
     */
    ConsumerBuilder<K, V> instanceId(String instanceId);

    /** The topics to subscribe to from the start, as with {@link Consumer#subscribe}. Default: none. */
    ConsumerBuilder<K, V> topics(String... topics);

    /**
     * How often the offsets of processed records are committed, in the background. Default: every second. Does not
     * apply to {@link #process}, which uses {@link ProcessOptions#commitInterval}.
     */
    ConsumerBuilder<K, V> commitEvery(Duration interval);

    /** Commits offsets only when the application calls {@link Consumer#commitSync} or {@link Consumer#commitAsync}. */
    ConsumerBuilder<K, V> commitManually();

    /** The listener for partitions that are assigned or revoked. Default: none. */
    ConsumerBuilder<K, V> onRebalance(RebalanceListener listener);

    /**
     * Sets how long the application may make no progress before its partitions are reassigned to other members, if
     * there are any. Default: 5 minutes.
     *
     * <p>Each poll, each commit and each record that a handler finishes counts as progress. With a handler, the timeout
     * applies separately to every partition that is being processed. A consumer that resumes after the timeout rejoins
     * the group, and its commits for the partitions that it lost are refused.
     */
    ConsumerBuilder<K, V> progressTimeout(Duration timeout);

    /**
     * Creates the consumer. With automatic commits, the records of one {@link Consumer#poll} count as processed when
     * the next poll begins.
     */
    Consumer<K, V> build();

    /**
     * Joins the group and passes its records to a handler, which runs on the subscription's threads. An offset is
     * committed once all records before it in the partition are finished. Requires {@link #topics}, and {@link #group} or
     * {@link #queue}.
     */
    Subscription handle(RecordHandler<K, V> handler, HandlerOptions options);

    /**
     * Joins the group and passes its records to a processor, with exactly-once semantics. The output for a record and
     * the offset of that record are committed in one transaction, even if members or nodes fail. A member that has lost
     * its partitions is fenced, and its uncommitted output is discarded. While a record waits for a retry, the output
     * of later records in its partition is not committed. Requires {@link #group} and {@link #topics}.
     */
    Subscription process(RecordProcessor<K, V> processor, ProcessOptions options);
}
