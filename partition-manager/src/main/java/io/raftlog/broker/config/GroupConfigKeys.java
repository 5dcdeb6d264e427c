package io.raftlog.broker.config;

import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Range;

/**
 * The node's settings for groups of Kafka clients. They have Kafka's names, and are passed to Kafka's group coordinator
 * unchanged.
 */
final class GroupConfigKeys {
    static final ConfigDef DEFINITIONS = new ConfigDef()
            .define(
                    "group.min.session.timeout.ms",
                    INT,
                    6_000,
                    atLeast(1),
                    LOW,
                    "Shortest session.timeout.ms that a Kafka client of the classic group protocol may request.")
            .define(
                    "group.max.session.timeout.ms",
                    INT,
                    1_800_000,
                    atLeast(1),
                    LOW,
                    "Longest session.timeout.ms that a Kafka client of the classic group protocol may request.")
            .define(
                    "group.initial.rebalance.delay.ms",
                    INT,
                    500,
                    atLeast(0),
                    LOW,
                    "How long the first member of a classic group waits for others. Kafka's default is 3000, which is"
                            + " long for a single reader.");

    static {
        for (String protocol : new String[] {"consumer", "streams", "share"}) {
            defineTiming(protocol, "session.timeout.ms", "session timeout", 45_000, 45_000, 60_000, atLeast(1));
            defineTiming(protocol, "heartbeat.interval.ms", "heartbeat interval", 5_000, 5_000, 15_000, atLeast(1));
            // Kafka's default is 1,000 for each protocol, which delays the partitions of a new member.
            int interval = protocol.equals("streams") ? 1_000 : 0;
            defineTiming(
                    protocol,
                    "assignment.interval.ms",
                    "shortest time between two assignments",
                    interval,
                    0,
                    15_000,
                    atLeast(0));
        }
        // Kafka's coordinator does not start with a value outside these ranges.
        String key = "record.lock.duration.ms";
        defineDefault("share", key, "lock duration of Kafka's share consumers", 30_000, between(1_000, 3_600_000));
        defineBounds("share", key, 15_000, between(1_000, 30_000), 60_000, between(30_000, 3_600_000));
        key = "delivery.count.limit";
        defineDefault("share", key, "number of deliveries after which a record of a queue is dead", 5, between(2, 10));
        defineBounds("share", key, 2, between(2, 5), 10, between(5, 25));
        key = "partition.max.record.locks";
        defineDefault(
                "share", key, "maximum number of a queue's record locks in a partition", 2_000, between(100, 10_000));
        defineBounds("share", key, 100, between(100, 2_000), 4_000, between(2_000, 10_000));

        defineDefault(
                "streams",
                "initial.rebalance.delay.ms",
                "time that the first member of a streams group waits for others",
                3_000,
                atLeast(0));
        defineDefault(
                "streams",
                "num.standby.replicas",
                "number of standby replicas of each task of a streams group",
                0,
                atLeast(0));
        DEFINITIONS.define(
                "group.streams.max.standby.replicas",
                INT,
                2,
                atLeast(0),
                LOW,
                "Highest value of group.streams.num.standby.replicas, and of a group's streams.num.standby.replicas.");
    }

    private GroupConfigKeys() {}

    /** Adds the group settings to the node's other settings. */
    static ConfigDef addTo(ConfigDef others) {
        DEFINITIONS.configKeys().values().forEach(others::define);
        return others;
    }

    private static void defineTiming(
            String protocol, String suffix, String meaning, int value, int min, int max, Range range) {
        String clients =
                protocol.equals("share") ? "Kafka's share consumers" : "Kafka clients with group.protocol=" + protocol;
        defineDefault(protocol, suffix, meaning + " of " + clients, value, range);
        defineBounds(protocol, suffix, min, range, max, range);
    }

    /** Defines the default of a group setting for all groups. */
    private static void defineDefault(String protocol, String suffix, String meaning, int value, Range range) {
        String groupKey = protocol + "." + suffix;
        DEFINITIONS.define(
                "group." + groupKey,
                INT,
                value,
                range,
                LOW,
                "The " + meaning + ", unless the group sets " + groupKey + ".");
    }

    /** Defines the minimum and the maximum that a single group may set. */
    private static void defineBounds(String protocol, String suffix, int min, Range minRange, int max, Range maxRange) {
        String prefix = "group." + protocol + ".";
        String bound = " value of " + prefix + suffix + ", and of a group's " + protocol + "." + suffix + ".";
        DEFINITIONS
                .define(prefix + "min." + suffix, INT, min, minRange, LOW, "Lowest" + bound)
                .define(prefix + "max." + suffix, INT, max, maxRange, LOW, "Highest" + bound);
    }
}
