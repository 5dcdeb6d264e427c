package io.raftlog.tools.admin.cluster;

import io.raftlog.client.admin.Election;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Units;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of a Raft group, put together from the reports of all nodes.
 *
 * <p>Immutable.
 *
 * @param partition empty for the metadata group
 * @param term the last term that is known to have had a leader; 0 if none is
 * @param committed the high watermark of a partition, or the commit index of the metadata group
 * @param replicas the replicas by node id
 * @param election the election of {@code term}; empty if its winner no longer reports it
 */
public record RaftGroup(
        Optional<TopicPartition> partition,
        long term,
        OptionalInt leader,
        long committed,
        Condition condition,
        SortedMap<Integer, Replica> replicas,
        Optional<ReplicaMove> move,
        Optional<Election> election) {
    /** The name of the metadata group. A partition's name has a slash. */
    public static final String METADATA = "metadata";

    /** How a group is doing, the worst first. */
    public enum Condition {
        NO_LEADER,
        /** A replica is missing, or takes no part in the group. */
        UNDER_REPLICATED,
        LAGGING,
        MOVING,
        HEALTHY;

        public String label() {
            return this == UNDER_REPLICATED ? "under-replicated" : words(this);
        }
    }

    /** What a replica does, ordered by the attention that it deserves, the least first. */
    public enum Role {
        /** The node keeps a copy of the metadata, and does not vote. */
        OBSERVER,
        FOLLOWER,
        LEADER,
        /** The replica waits for an election. */
        LEADERLESS,
        /** A move is replacing the replica. Its node may have deleted it already. */
        LEAVING,
        /** A move is creating the replica. It does not vote yet. */
        JOINING,
        /** The node responds, but has not opened the replica. */
        OPENING,
        /** The node responds, but the leader has no contact with it. */
        CUT_OFF,
        QUARANTINED,
        /** The node does not respond. */
        SILENT;

        /** Whether the group has one working voter less than it should have. */
        public boolean isMissing() {
            return this == OPENING || this == CUT_OFF || this == QUARANTINED || this == SILENT;
        }
    }

    /**
     * One replica.
     *
     * @param entriesBehind the lag in Raft log entries, as the leader reports it; 0 if it reports none, or if the replica is missing
     * @param lags whether the leader reports that the replica is out of sync
     */
    public record Replica(Role role, long entriesBehind, boolean lags) {

        public Replica(Role role) {
            this(role, 0, false);
        }

        /** The role in a word or two, and the lag if there is one. */
        public String label() {
            return words(role) + (entriesBehind == 0 ? "" : ", " + Units.count(entriesBehind) + " behind");
        }
    }

    public RaftGroup {
        replicas = Collections.unmodifiableSortedMap(new TreeMap<>(replicas));
    }

    public String name() {
        return partition.map(TopicPartition::toString).orElse(METADATA);
    }

    /** The name of an election's group. */
    public static String nameOf(Election election) {
        return election.partition().isEmpty()
                ? METADATA
                : election.topicPartition().map(TopicPartition::toString).orElse("(deleted or hidden)");
    }

    /** Formats a constant like {@code no leader}. */
    public static String words(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
