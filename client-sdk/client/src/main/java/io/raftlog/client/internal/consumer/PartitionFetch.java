package io.raftlog.client.internal.consumer;

import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.LeaderSearch;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of fetching one partition.
 *
 * <p>Confined to the fetcher's loop.
 */
final class PartitionFetch {
    private static final int MAX_INVALID_RESPONSES = 3;

    /**
     * How long a partition is read from its leader after a follower has failed. The leader may keep naming a follower
     * that only this client cannot reach.
     */
    private static final Duration LEADER_ONLY_PERIOD = Duration.ofSeconds(10);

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

    /** The follower that the leader has named (KIP-392); null while the partition is read from its leader. */
    @Nullable
    NodeAddress readReplica;

    private long leaderOnlyUntilNanos;

    long bufferedBytes;
    long notBeforeNanos;
    boolean inFlight;
    boolean stopped;
    private int invalidResponses;
    private long unreadableOffset = -1;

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
        this.leaderOnlyUntilNanos = nowNanos;
    }

    /** Notes that the records at {@link #nextOffset} cannot be read now. Returns false if that was known. */
    boolean noteUnreadable() {
        boolean isNew = unreadableOffset != nextOffset;
        unreadableOffset = nextOffset;
        return isNew;
    }

    /** The node to fetch from; empty if no replica is known. */
    Optional<NodeAddress> target() {
        return readReplica == null ? search.target() : Optional.of(readReplica);
    }

    void returnToLeader(long nowNanos) {
        readReplica = null;
        leaderOnlyUntilNanos = nowNanos + LEADER_ONLY_PERIOD.toNanos();
    }

    boolean isLeaderOnly(long nowNanos) {
        return leaderOnlyUntilNanos - nowNanos > 0;
    }

    /**
     * Whether to fetch now. Half of the buffer must be free, or else each batch that the application reads would cause
     * a fetch of one batch.
     */
    boolean isDue(long nowNanos, int partitionBytes) {
        return !inFlight && !stopped && bufferedBytes <= partitionBytes / 2 && nowNanos - notBeforeNanos >= 0;
    }

    /** Counts an invalid response. Returns false once the limit of consecutive invalid responses is reached. */
    boolean mayRetryInvalid() {
        return ++invalidResponses < MAX_INVALID_RESPONSES;
    }

    void onValidResponse() {
        invalidResponses = 0;
    }
}
