package io.raftlog.broker.config;

import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;

import org.apache.kafka.common.config.ConfigDef;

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
            defineWithBounds(protocol, "session.timeout.ms", 45_000, 45_000, 60_000, "session timeout");
            defineWithBounds(protocol, "heartbeat.interval.ms", 5_000, 5_000, 15_000, "heartbeat interval");
        }
        defineWithBounds("share", "record.lock.duration.ms", 30_000, 15_000, 60_000, "lock duration");
    }

    private GroupConfigKeys() {}

    /** Adds the group settings to the node's other settings. */
    static ConfigDef addTo(ConfigDef others) {
        DEFINITIONS.configKeys().values().forEach(others::define);
        return others;
    }

    /** Defines three keys: the default for all groups, and the minimum and maximum that a single group may set. */
    private static void defineWithBounds(String protocol, String suffix, int value, int min, int max, String meaning) {
        String prefix = "group." + protocol + ".";
        String groupKey = protocol + "." + suffix;
        String doc = "The " + meaning + " of "
                + (protocol.equals("share")
                        ? "Kafka's share consumers"
                        : "Kafka clients with group.protocol=" + protocol)
                + ", unless their group sets " + groupKey + ".";
        String bound = " value of " + prefix + suffix + ", and of a group's " + groupKey + ".";
        DEFINITIONS
                .define(prefix + suffix, INT, value, atLeast(1), LOW, doc)
                .define(prefix + "min." + suffix, INT, min, atLeast(1), LOW, "Lowest" + bound)
                .define(prefix + "max." + suffix, INT, max, atLeast(1), LOW, "Highest" + bound);
    }
}
