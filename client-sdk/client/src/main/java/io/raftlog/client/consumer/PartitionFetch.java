package io.raftlog.client.consumer;

import io.raftlog.client.routing.CachedTopic;
import io.raftlog.client.routing.LeaderSearch;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;

/**
 * The state of fetching one partition.
 *
 * <p>Confined to the fetcher's loop.
 */
final class PartitionFetch {
    private static final int MAX_INVALID_RESPONSES = 3;

    final TopicPartition name;
    final CachedTopic topic;
    final PartitionId id;
    final long generation;
    final LeaderSearch search;
    final boolean gapsAllowed;

    long nextOffset;
    /**
     * The leader epoch of the response that set {@link #nextOffset}; 0 if unknown. Each fetch carries this epoch, so
     * that the leader can detect a log truncation (KIP-320).
     */
    int leaderEpoch;

    long bufferedBytes;
    long notBeforeNanos;
    boolean inFlight;
    boolean stopped;
    private int invalidResponses;

    PartitionFetch(
            TopicPartition name, CachedTopic topic, long generation, long offset, LeaderSearch search, long nowNanos) {
        this.name = name;
        this.topic = topic;
        this.id = topic.partitionId(name.partition());
        this.generation = generation;
        this.search = search;
        this.gapsAllowed = topic.isCompacted();
        this.nextOffset = offset;
        this.notBeforeNanos = nowNanos;
    }

    boolean isDue(long nowNanos, int partitionBytes) {
        return !inFlight && !stopped && bufferedBytes < partitionBytes && nowNanos - notBeforeNanos >= 0;
    }

    /** Counts an invalid response. Returns false once the limit of consecutive invalid responses is reached. */
    boolean mayRetryInvalid() {
        return ++invalidResponses < MAX_INVALID_RESPONSES;
    }

    void onValidResponse() {
        invalidResponses = 0;
    }
}
