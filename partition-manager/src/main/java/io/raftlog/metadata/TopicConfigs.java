package io.raftlog.metadata;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;

import io.raftlog.model.Racks;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The topic settings, with Kafka's names, including the {@linkplain AcceptedConfigs ignored ones}. Only the proposer
 * validates them ({@link TopicProposal}), so a version may add keys and values: see {@link #minLevel(String)}.
 */
public final class TopicConfigs {
    /** The values of {@code cleanup.policy}; both can be set. */
    public static final String DELETE = "delete";

    public static final String COMPACT = "compact";

    public static final String LEADER_RACKS = "leader.racks";
    public static final String MIRROR_SOURCE = "mirror.source";
    public static final String MIRROR_PROMOTED = "mirror.promoted";

    /** The settings that Kafka does not have. They are listed only for topics that set them. */
    public static final Set<String> NOT_IN_KAFKA = Set.of(LEADER_RACKS, MIRROR_SOURCE, MIRROR_PROMOTED);

    private static final int MAX_LEADER_RACKS = 16;

    private static final String CREATE_TIME = "CreateTime";
    private static final String LOG_APPEND_TIME = "LogAppendTime";
    /**
     * The maximum string length in Kafka's protocol. A longer value would break every DescribeConfigs response for its
     * topic.
     */
    private static final int MAX_VALUE_BYTES = Short.MAX_VALUE;

    private static final Pattern WHITESPACE = Pattern.compile("\\s{2,}");

    private static final int MIB = 1024 * 1024;
    private static final long HOUR_MS = 60L * 60 * 1000;
    private static final long DAY_MS = 24 * HOUR_MS;

    private static final ConfigDef DEFINITIONS = TieringConfigs.define(
                    BatchConfigs.define(AcceptedConfigs.definitions()))
            .define(
                    TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
                    ConfigDef.Type.STRING,
                    CREATE_TIME,
                    ConfigDef.ValidString.in(CREATE_TIME, LOG_APPEND_TIME),
                    ConfigDef.Importance.MEDIUM,
                    "CreateTime: records keep the producer's timestamp. LogAppendTime: the partition's leader sets"
                            + " the timestamp of all records of a batch to the time of the append.")
            .define(
                    TopicConfig.CLEANUP_POLICY_CONFIG,
                    ConfigDef.Type.LIST,
                    List.of(DELETE),
                    ConfigDef.ValidList.in(COMPACT, DELETE),
                    ConfigDef.Importance.MEDIUM,
                    "How old records are removed. delete: whole segments are deleted by retention.ms and"
                            + " retention.bytes. compact: only the newest record of each key is kept. Both:"
                            + " compact,delete. Empty: all records are kept.")
            .define(
                    TopicConfig.RETENTION_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    7 * DAY_MS,
                    atLeast(-1),
                    ConfigDef.Importance.MEDIUM,
                    "Minimum time for which a record is kept, based on its timestamp, under cleanup.policy delete. A"
                            + " segment is deleted once its newest record is older. -1: for ever.")
            .define(
                    TopicConfig.RETENTION_BYTES_CONFIG,
                    ConfigDef.Type.LONG,
                    -1L,
                    ConfigDef.Importance.MEDIUM,
                    "Minimum number of bytes that each partition keeps under cleanup.policy delete. The oldest segments"
                            + " are deleted as long as the remaining ones reach this size. Negative: no limit.")
            .define(
                    TopicConfig.SEGMENT_BYTES_CONFIG,
                    ConfigDef.Type.INT,
                    128 * MIB,
                    atLeast(MIB),
                    ConfigDef.Importance.MEDIUM,
                    "Size at which a partition's log starts a new segment file, capped at 1 GiB."
                            + " Only whole segments are deleted or compacted, never the active one.")
            .define(
                    TopicConfig.SEGMENT_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    7 * DAY_MS,
                    atLeast(1),
                    ConfigDef.Importance.MEDIUM,
                    "A segment is closed when its first record reaches this age, even if it is not full.")
            .define(
                    TopicConfig.SEGMENT_JITTER_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    0L,
                    atLeast(0),
                    ConfigDef.Importance.LOW,
                    "Each partition subtracts a random time below this from segment.ms, so that segments are not all"
                            + " closed at once.")
            .define(
                    TopicConfig.SEGMENT_INDEX_BYTES_CONFIG,
                    ConfigDef.Type.INT,
                    10 * MIB,
                    atLeast(4),
                    ConfigDef.Importance.LOW,
                    "A segment is closed before one of its indexes can grow beyond this size. They take up to 12 bytes"
                            + " for 4 KiB of records. No segment is closed below 1 MiB for this reason.")
            .define(
                    TopicConfig.DELETE_RETENTION_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    DAY_MS,
                    atLeast(0),
                    ConfigDef.Importance.MEDIUM,
                    "How long a tombstone (a key without a value) is kept after its first compaction. A consumer"
                            + " that reads from the start must finish within this time to see every deletion.")
            .define(
                    TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    0L,
                    atLeast(0),
                    ConfigDef.Importance.MEDIUM,
                    "Records younger than this are not compacted, nor those after them.")
            .define(
                    TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    Long.MAX_VALUE,
                    atLeast(1),
                    ConfigDef.Importance.MEDIUM,
                    "Records older than this are compacted even if little space is gained.")
            .define(
                    TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG,
                    ConfigDef.Type.DOUBLE,
                    0.5,
                    between(0, 1),
                    ConfigDef.Importance.MEDIUM,
                    "A partition is compacted when the share of its bytes that have never been compacted exceeds"
                            + " this ratio.")
            .define(
                    TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    Long.MAX_VALUE,
                    atLeast(0),
                    ConfigDef.Importance.MEDIUM,
                    "How far a record's timestamp may be before the time at which it is appended. A batch with an"
                            + " older one is refused.")
            .define(
                    TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
                    ConfigDef.Type.LONG,
                    HOUR_MS,
                    atLeast(0),
                    ConfigDef.Importance.MEDIUM,
                    "How far a record's timestamp may be after the time at which it is appended. A batch with a"
                            + " later one is refused. Retention ignores such timestamps of existing records.")
            .define(
                    LEADER_RACKS,
                    ConfigDef.Type.LIST,
                    List.of(),
                    ConfigDef.LambdaValidator.with(
                            TopicConfigs::checkLeaderRacks, () -> "up to " + MAX_LEADER_RACKS + " racks"),
                    ConfigDef.Importance.MEDIUM,
                    "The racks whose replicas should lead the partitions, the best first: east,west. If no replica in"
                            + " them is available, another one leads. Empty: leaders are spread over all nodes.")
            .define(
                    MIRROR_SOURCE,
                    ConfigDef.Type.STRING,
                    "",
                    ConfigDef.Importance.LOW,
                    "CLUSTER/TOPIC_ID of the topic that this one mirrors. raftlog mirror and raftlog restore set it, and"
                            + " a promotion removes it. Until then producers are refused, and retention is off.")
            .define(
                    MIRROR_PROMOTED,
                    ConfigDef.Type.STRING,
                    "",
                    ConfigDef.Importance.LOW,
                    "From which topic this one was promoted, when, and up to which offsets the two are equal. raftlog mirror promote sets it, so"
                            + " that the way back need not compare the records before.");

    private TopicConfigs() {}

    /** Type, default, range and meaning of every key. */
    public static ConfigDef definitions() {
        return new ConfigDef(DEFINITIONS);
    }

    /** Validates a topic's settings. Returns the first violation, if any. */
    public static Optional<Refusal> check(Map<String, String> configs, int replicationFactor) {
        for (Map.Entry<String, String> config : new TreeMap<>(configs).entrySet()) {
            Optional<Refusal> refusal =
                    checkKey(config.getKey()).or(() -> checkSize(config.getKey(), config.getValue()));
            if (refusal.isPresent()) {
                return refusal;
            }
        }
        // Kafka's parser takes quadratic time in a run of whitespace inside a list element, which no valid value has.
        Map<String, String> collapsed = new HashMap<>(configs);
        collapsed.replaceAll((key, value) -> WHITESPACE.matcher(value).replaceAll(" "));
        try {
            return checkLags(DEFINITIONS.parse(collapsed)).or(() -> TopicRules.checkInSync(configs, replicationFactor));
        } catch (ConfigException e) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage())));
        }
    }

    /**
     * The lowest cluster level at which all nodes know a key. Below it the key is refused, because some nodes would ignore
     * it. Any other key that 0.9.0 lacks is of level 2, so a new key must be named here.
     */
    static int minLevel(String key) {
        return switch (key) {
            case TopicConfig.REMOTE_COPY_LAG_MS_CONFIG,
                    TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG,
                    TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG -> 3;
            default -> Level1Policy.INSTANCE.checkKey(key).isEmpty() ? 1 : 2;
        };
    }

    /** Like {@link #minLevel(String)}, for the keys and values of valid settings. */
    static int minLevel(Map<String, String> configs, int replicationFactor) {
        int ofValues =
                Level1Policy.INSTANCE.checkConfigs(configs, replicationFactor).isEmpty() ? 1 : 2;
        return configs.keySet().stream().mapToInt(TopicConfigs::minLevel).reduce(ofValues, Math::max);
    }

    /**
     * Refuses new values that pass {@link #check}, but would promise what raftlog does not do. A range is narrowed here, and
     * not in its definition, because the values that topics have already must stay readable.
     */
    public static Optional<Refusal> checkHonoured(Map<String, String> set) {
        if (check(set, 1).isPresent()) {
            return Optional.empty();
        }
        if (BatchConfigs.maxMessageBytes(set) > RecordBatch.MAX_BYTES) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_CONFIG,
                    TopicConfig.MAX_MESSAGE_BYTES_CONFIG + " " + BatchConfigs.maxMessageBytes(set)
                            + " cannot be honoured: a batch has at most " + (RecordBatch.MAX_BYTES >> 20) + " MiB",
                    "set it to " + RecordBatch.MAX_BYTES + " or less"));
        }
        return AcceptedConfigs.checkHonoured(set);
    }

    private static Optional<Refusal> checkSize(String key, String value) {
        return value.getBytes(StandardCharsets.UTF_8).length <= MAX_VALUE_BYTES
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.INVALID_CONFIG,
                        "the value of " + key + " has more than " + MAX_VALUE_BYTES + " bytes",
                        "use a shorter one"));
    }

    private static void checkLeaderRacks(String key, Object value) {
        List<?> racks = (List<?>) value;
        if (racks.size() > MAX_LEADER_RACKS
                || !racks.stream()
                        .allMatch(rack -> Racks.NAME.matcher(rack.toString()).matches())) {
            throw new ConfigException(
                    key, value, "must be up to " + MAX_LEADER_RACKS + " names that match " + Racks.NAME.pattern());
        }
    }

    /** The racks in which a topic with these settings should have its leaders, the best first. */
    public static List<String> leaderRacks(Map<String, String> configs) {
        String set = configs.getOrDefault(LEADER_RACKS, "");
        return set.isBlank()
                ? List.of()
                : Stream.of(set.split(",", -1)).map(String::trim).toList();
    }

    private static Optional<Refusal> checkLags(Map<String, Object> values) {
        long min = Long.parseLong(String.valueOf(values.get(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG)));
        long max = Long.parseLong(String.valueOf(values.get(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG)));
        return min <= max
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        ErrorCode.INVALID_CONFIG,
                        TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG + " " + min + " is more than "
                                + TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG + " " + max));
    }

    static Optional<Refusal> checkKey(String key) {
        if (DEFINITIONS.names().contains(key)) {
            return Optional.empty();
        }
        String supported = "supported: " + String.join(", ", DEFINITIONS.names());
        List<String> close = DidYouMean.closest(key, DEFINITIONS.names());
        return Optional.of(new Refusal(
                ErrorCode.INVALID_CONFIG,
                "unknown topic config " + key,
                close.isEmpty() ? supported : "did you mean " + close.get(0)));
    }

    static boolean hasLogAppendTime(Map<String, String> configs) {
        return configs.getOrDefault(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, CREATE_TIME)
                .trim()
                .equals(LOG_APPEND_TIME);
    }

    static TimestampLimits timestampLimits(Map<String, String> configs) {
        if (hasLogAppendTime(configs)) {
            return TimestampLimits.NONE; // The producer's timestamps are overwritten.
        }
        return new TimestampLimits(
                number(configs, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG, Long.MAX_VALUE),
                number(configs, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG, HOUR_MS));
    }

    private static long number(Map<String, String> configs, String key, long defaultValue) {
        String set = configs.get(key);
        return set == null ? defaultValue : Long.parseLong(set.trim());
    }

    static boolean hasRetention(Map<String, String> configs) {
        return cleanupPolicies(configs).contains(DELETE);
    }

    static boolean isCompacted(Map<String, String> configs) {
        return cleanupPolicies(configs).contains(COMPACT);
    }

    private static List<?> cleanupPolicies(Map<String, String> configs) {
        String key = TopicConfig.CLEANUP_POLICY_CONFIG;
        return (List<?>) ConfigDef.parseType(key, configs.getOrDefault(key, DELETE), ConfigDef.Type.LIST);
    }

    /** A topic's own settings, and the cluster's defaults for the other keys. */
    public static Map<String, String> inherit(Map<String, String> set, Map<String, String> defaults) {
        if (set.isEmpty() || defaults.isEmpty()) {
            return set.isEmpty() ? defaults : set;
        }
        Map<String, String> all = new HashMap<>(defaults);
        all.putAll(set);
        return all;
    }

    /** Parses a topic's settings into typed values, including the defaults. */
    public static Map<String, Object> values(Map<String, String> set) {
        return DEFINITIONS.parse(set);
    }

    /**
     * The effective settings of a topic: its own, then the node's defaults, then the built-in ones. Ignored settings
     * are left out.
     */
    public static SortedMap<String, String> effective(
            Map<String, String> set, int replicationFactor, Map<String, String> nodeDefaults) {
        SortedMap<String, String> effective = new TreeMap<>();
        DEFINITIONS
                .configKeys()
                .forEach((name, key) -> effective.put(name, ConfigDef.convertToString(key.defaultValue, key.type)));
        effective.keySet().removeAll(NOT_IN_KAFKA);
        Stream.of(ReplicationQuota.values()).forEach(quota -> effective.remove(quota.replicasKey()));
        effective.putAll(nodeDefaults);
        // Kafka allows spaces around a value. They are trimmed here, because clients parse the effective values.
        set.forEach((key, value) -> effective.put(key, value.trim()));
        effective.keySet().removeAll(AcceptedConfigs.WITHOUT_EFFECT);
        effective.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, String.valueOf(TopicRules.majority(replicationFactor)));
        return effective;
    }
}
