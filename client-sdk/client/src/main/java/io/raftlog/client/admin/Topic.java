package io.raftlog.client.admin;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A topic in the cluster's metadata.
 *
 * <p>Immutable.
 *
 * @param id the topic's id; a topic that is deleted and created again gets a new id
 * @param replicationFactor the lowest one of its partitions, which differ while it is being changed
 * @param configs the values set for this topic, by name
 * @param effectiveConfigs the values in effect, including defaults, by name
 * @param createdAt the creation time, by the clock of the node that handled the request; empty if it is unknown
 */
public record Topic(
        String name,
        UUID id,
        int replicationFactor,
        List<Partition> partitions,
        Map<String, String> configs,
        Map<String, String> effectiveConfigs,
        Optional<Instant> createdAt) {
    public Topic {
        partitions = List.copyOf(partitions);
        configs = Collections.unmodifiableMap(new TreeMap<>(configs));
        effectiveConfigs = Collections.unmodifiableMap(new TreeMap<>(effectiveConfigs));
    }

    /**
     * Whether the caller lacks the permission DescribeConfigs on this topic. Then {@link #configs} is empty, and {@link
     * #effectiveConfigs} has only the settings on which producers, consumers and health checks act.
     */
    public boolean hidesConfigs() {
        return effectiveConfigs.containsKey("max.message.bytes") && !effectiveConfigs.containsKey("retention.ms");
    }

    /**
     * One partition.
     *
     * @param leader the id of the leader's node; empty if the responding node knows no leader
     * @param leaderEpoch the leader's Raft term; grows with every election
     * @param replicas node ids, the preferred leader first
     */
    public record Partition(int partition, OptionalInt leader, int leaderEpoch, List<Integer> replicas) {
        public Partition {
            replicas = List.copyOf(replicas);
        }
    }
}
