package io.raftlog.metadata;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;

import io.raftlog.log.LogSettings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Kafka topic settings that its tools set, most of which have no effect. MirrorMaker copies them from Kafka topics,
 * so they are validated against Kafka's ranges. A value is refused if it asks for something that raftlog does not do.
 */
final class AcceptedConfigs {
    private static final String FLUSHED = "every record is on disk before it is acknowledged";
    private static final long FILE_DELETE_DELAY_MS = 60_000;
    private static final String DELETED = "the file of a deleted segment is removed as soon as nothing reads it";
    private static final Pattern REPLICA = Pattern.compile("([0-9]+:[0-9]+)?");
    private static final ConfigDef.Validator REPLICAS =
            ConfigDef.LambdaValidator.with(AcceptedConfigs::checkReplicas, () -> "* or PARTITION:NODE,...");

    private static final ConfigDef IGNORED = new ConfigDef();

    /** The settings of which only the default is accepted, each with the reason. */
    private static final Map<String, String> FIXED = new TreeMap<>();

    static {
        ignore(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, LONG, Long.MAX_VALUE, atLeast(1), FLUSHED);
        ignore(TopicConfig.FLUSH_MS_CONFIG, LONG, Long.MAX_VALUE, atLeast(0), FLUSHED);
        fixed(
                TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
                BOOLEAN,
                false,
                null,
                "a replica that lacks acknowledged records never leads");
        fixed(
                TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG,
                BOOLEAN,
                false,
                null,
                "the cluster does not write to dead letter topics");
        fixed(TopicConfig.PREALLOCATE_CONFIG, BOOLEAN, false, null, "a segment's file grows as it is written");
        fixed(
                TopicConfig.INDEX_INTERVAL_BYTES_CONFIG,
                INT,
                LogSettings.INDEX_INTERVAL_BYTES,
                atLeast(0),
                "the interval is the same for all topics");
        ignore(
                TopicConfig.FILE_DELETE_DELAY_MS_CONFIG,
                LONG,
                FILE_DELETE_DELAY_MS,
                atLeast(0),
                DELETED + ", so a longer delay than the default is refused");
    }

    /** The keys of the ignored settings. They are stored and listed, but are not among a topic's effective settings. */
    static final Set<String> WITHOUT_EFFECT = Set.copyOf(IGNORED.names());

    private AcceptedConfigs() {}

    private static void ignore(
            String key, ConfigDef.Type type, Object defaultValue, ConfigDef.@Nullable Validator range, String reason) {
        IGNORED.define(key, type, defaultValue, range, Importance.LOW, "Has no effect: " + reason + ".");
    }

    private static void fixed(
            String key, ConfigDef.Type type, Object defaultValue, ConfigDef.@Nullable Validator range, String reason) {
        ignore(key, type, defaultValue, range, reason + ", so any other value is refused");
        FIXED.put(key, reason);
    }

    /** Refuses a value that asks for what raftlog does not do, because Kafka's responses cannot carry a warning. */
    static Optional<Refusal> checkHonoured(Map<String, String> set) {
        Map<String, Object> values = IGNORED.parse(set);
        Map<String, Object> defaults = IGNORED.defaultValues();
        for (Map.Entry<String, String> fixed : FIXED.entrySet()) {
            if (!Objects.equals(values.get(fixed.getKey()), defaults.get(fixed.getKey()))) {
                return Optional.of(notHonoured(fixed.getKey(), fixed.getValue()));
            }
        }
        String delay = TopicConfig.FILE_DELETE_DELAY_MS_CONFIG;
        return values.get(delay) instanceof Long ms && ms > FILE_DELETE_DELAY_MS
                ? Optional.of(notHonoured(delay, DELETED))
                : Optional.empty();
    }

    private static Refusal notHonoured(String key, String reason) {
        return new Refusal(
                ErrorCode.INVALID_CONFIG,
                key + " cannot be honoured: " + reason,
                key.equals(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG)
                        ? "leave it out; after the loss of a majority:  raftlog cluster recover"
                        : "leave it out; for MirrorMaker, add it to config.properties.exclude");
    }

    static ConfigDef definitions() {
        var definitions = new ConfigDef(IGNORED);
        for (ReplicationQuota quota : ReplicationQuota.values()) {
            definitions.define(
                    quota.replicasKey(),
                    LIST,
                    List.of(),
                    REPLICAS,
                    Importance.LOW,
                    "The replicas whose copies are limited by their node's " + quota.rateKey()
                            + ". kafka-reassign-partitions --throttle sets both.");
        }
        return definitions.define(
                TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                INT,
                TopicRules.majority(3),
                atLeast(1),
                Importance.LOW,
                "Regardless of this setting, a record is acknowledged once it is on disk on a majority of"
                        + " the replicas: 2 of 3, 3 of 5. A value that requires more replicas than that is"
                        + " refused.");
    }

    private static void checkReplicas(String key, Object value) {
        List<?> replicas = (List<?>) value;
        if (!replicas.equals(List.of("*"))
                && !replicas.stream()
                        .allMatch(replica -> REPLICA.matcher(replica.toString()).matches())) {
            throw new ConfigException(key, value, "must be * or a list of PARTITION:NODE");
        }
    }
}
