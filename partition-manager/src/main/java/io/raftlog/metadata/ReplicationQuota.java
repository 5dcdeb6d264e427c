package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;

/**
 * The throttles that {@code kafka-reassign-partitions --throttle} sets (KIP-73). A node has a rate for each direction, and a topic
 * lists the replicas to which it applies. They limit seeds, but never the entries that commits wait for.
 */
public enum ReplicationQuota {
    /** Limits what a node sends. */
    LEADER,
    /** Limits what a node receives. */
    FOLLOWER;

    /** At a lower rate, a seed would time out between two chunks. */
    private static final long MIN_BYTES_PER_SECOND = 64 << 10;

    /** The name of the node's setting. */
    public String rateKey() {
        return name().toLowerCase(Locale.ROOT) + ".replication.throttled.rate";
    }

    /** The name of the topic's setting. */
    String replicasKey() {
        return name().toLowerCase(Locale.ROOT) + ".replication.throttled.replicas";
    }

    /** The settings of a node. */
    public static ConfigDef definitions() {
        var definitions = new ConfigDef();
        for (ReplicationQuota quota : values()) {
            definitions.define(
                    quota.rateKey(),
                    ConfigDef.Type.LONG,
                    Long.MAX_VALUE,
                    ConfigDef.Range.atLeast(MIN_BYTES_PER_SECOND),
                    ConfigDef.Importance.MEDIUM,
                    "Bytes per second for the copies of all replicas in " + quota.replicasKey() + ".");
        }
        return definitions;
    }

    /** The bytes per second that this replica shares with the node's other throttled ones; empty if it is not throttled. */
    public Optional<Long> bytesPerSecond(MetadataImage image, PartitionId partition, int nodeId) {
        String replica = partition.partition() + ":" + nodeId;
        Long rate = image.membership()
                .repair()
                .throttles()
                .getOrDefault(nodeId, Map.of())
                .get(rateKey());
        return Optional.ofNullable(rate)
                .filter(set -> listed(image, partition).anyMatch(each -> each.equals("*") || each.equals(replica)));
    }

    /** Whether any node may throttle the copies of this partition. */
    public static boolean mayThrottle(MetadataImage image, PartitionId partition) {
        return !image.membership().repair().throttles().isEmpty()
                && Stream.of(values())
                        .flatMap(quota -> quota.listed(image, partition))
                        .anyMatch(each -> each.equals("*") || each.startsWith(partition.partition() + ":"));
    }

    private Stream<String> listed(MetadataImage image, PartitionId partition) {
        return image.topic(partition.topicId()).stream()
                .flatMap(topic -> Stream.of(
                        topic.configs().getOrDefault(replicasKey(), "").split(",", -1)))
                .map(String::trim);
    }
}
