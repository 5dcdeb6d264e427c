package io.raftlog.client.admin;

import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A leader election in a Raft group, as reported by its winner.
 *
 * <p>Immutable.
 *
 * @param partition empty for the metadata group
 * @param topicPartition the partition by topic name; empty if the client does not know the topic id
 * @param time when the election was won, by the winner's clock
 * @param leader the node that won
 * @param formerLeader the last leader that the winner knew
 * @param silence the time from the former leader's last heartbeat until the election was won; only for a failover
 */
@Unstable
public record Election(
        Optional<PartitionId> partition,
        Optional<TopicPartition> topicPartition,
        long term,
        Instant time,
        Cause cause,
        int leader,
        OptionalInt formerLeader,
        Optional<Duration> silence) {
    /** Why an election was held. */
    public enum Cause {
        /** The former leader was suspected. */
        FAILOVER,
        /** The election timer expired, or the former leader stepped down. */
        TIMEOUT,
        /** The former leader transferred its leadership, for example to balance the leaders or before it stopped. */
        TRANSFER,
        /** The winner knew no former leader: the group is new, or the replica has just been opened. */
        STARTUP
    }
}
