package io.raftlog.metadata;

import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;

import io.raftlog.log.RetentionPolicy;
import io.raftlog.log.TieringPolicy;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.TopicConfig;

/** The topic settings of tiered storage, with Kafka's names and rules (KIP-405, KIP-950). */
public final class TieringConfigs {
    private static final String ENABLE = TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;
    private static final String COPY_DISABLE = TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG;
    private static final String DELETE_ON_DISABLE = TopicConfig.REMOTE_LOG_DELETE_ON_DISABLE_CONFIG;
    private static final String LOCAL_MS = TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG;
    private static final String LOCAL_BYTES = TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG;
    private static final String LAG_MS = TopicConfig.REMOTE_COPY_LAG_MS_CONFIG;
    private static final String LAG_BYTES = TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG;

    public static final Set<String> KEYS =
            Set.of(ENABLE, COPY_DISABLE, DELETE_ON_DISABLE, LOCAL_MS, LOCAL_BYTES, LAG_MS, LAG_BYTES);

    /** The value of a local retention that equals the total one. */
    private static final long AS_TOTAL = -2;

    /** The value of a copy lag that equals the local retention. */
    private static final long AS_LOCAL = -1;

    private TieringConfigs() {}

    static ConfigDef define(ConfigDef others) {
        return others.define(
                        ENABLE,
                        BOOLEAN,
                        false,
                        Importance.MEDIUM,
                        "Whether sealed segments are uploaded to the nodes' remote.url. Retention then covers both places. Not for compacted topics.")
                .define(
                        LOCAL_MS,
                        LONG,
                        AS_TOTAL,
                        atLeast(AS_TOTAL),
                        Importance.MEDIUM,
                        "How long a tiered topic keeps uploaded records on the nodes' disks. -2: as retention.ms. -1: for ever. A disk that is nearly full keeps none.")
                .define(
                        LOCAL_BYTES,
                        LONG,
                        AS_TOTAL,
                        atLeast(AS_TOTAL),
                        Importance.MEDIUM,
                        "How many bytes of each partition a tiered topic keeps on the nodes' disks. -2: as retention.bytes. -1: no limit.")
                .define(
                        LAG_MS,
                        LONG,
                        0L,
                        atLeast(AS_LOCAL),
                        Importance.LOW,
                        "A sealed segment is uploaded once its newest record is this old, or remote.copy.lag.bytes is reached. 0: at once. -1: as local.retention.ms. A disk that is nearly full does not wait.")
                .define(
                        LAG_BYTES,
                        LONG,
                        AS_LOCAL,
                        atLeast(AS_LOCAL),
                        Importance.LOW,
                        "A sealed segment is uploaded once this many bytes follow it, or remote.copy.lag.ms is reached. 0: at once. -1: as local.retention.bytes.")
                .define(
                        COPY_DISABLE,
                        BOOLEAN,
                        false,
                        Importance.LOW,
                        "Ends the uploads of a tiered topic. What is in the bucket stays readable.")
                .define(
                        DELETE_ON_DISABLE,
                        BOOLEAN,
                        false,
                        Importance.LOW,
                        "Allows turning remote.storage.enable off, which deletes the records that are only in the bucket.");
    }

    private static boolean isSet(Map<String, String> configs, String key) {
        return Boolean.parseBoolean(configs.getOrDefault(key, "").trim());
    }

    /** Whether these settings ask for a bucket. */
    public static boolean enables(Map<String, String> configs) {
        return isSet(configs, ENABLE);
    }

    /** Whether a topic with these valid settings uses the bucket. A compacted one stays local if only the cluster's defaults enable tiering. */
    public static boolean isTiered(Map<String, String> configs) {
        return enables(configs) && !TopicConfigs.isCompacted(configs);
    }

    /** @param configs the valid settings of a topic, including the inherited ones */
    public static TieringPolicy policy(Map<String, String> configs) {
        if (!isTiered(configs)) {
            return isSet(configs, DELETE_ON_DISABLE)
                    ? new TieringPolicy(
                            TieringPolicy.Mode.DELETE, TieringPolicy.OFF.localRetention(), TieringPolicy.OFF.copyLag())
                    : TieringPolicy.OFF;
        }
        Map<String, Object> values = TopicConfigs.values(configs);
        return new TieringPolicy(
                isSet(configs, COPY_DISABLE) ? TieringPolicy.Mode.READ_ONLY : TieringPolicy.Mode.ON,
                new RetentionPolicy(local(values, LOCAL_MS), local(values, LOCAL_BYTES)),
                new RetentionPolicy(lag(values, LOCAL_MS), lag(values, LOCAL_BYTES)));
    }

    private static String lagKey(String localKey) {
        return localKey.equals(LOCAL_MS) ? LAG_MS : LAG_BYTES;
    }

    private static long lag(Map<String, Object> values, String localKey) {
        long lag = (Long) Objects.requireNonNull(values.get(lagKey(localKey)));
        return lag == AS_LOCAL ? local(values, localKey) : lag;
    }

    private static String totalKey(String localKey) {
        return localKey.substring("local.".length());
    }

    private static long total(Map<String, Object> values, String localKey) {
        return Math.max(RetentionPolicy.UNLIMITED, (Long) Objects.requireNonNull(values.get(totalKey(localKey))));
    }

    private static long local(Map<String, Object> values, String key) {
        long local = (Long) Objects.requireNonNull(values.get(key));
        return local == AS_TOTAL ? total(values, key) : local;
    }

    /**
     * Validates a topic's settings against each other, and against those that it had. 0.9.0 has stored most of them without effect, so they
     * are checked only with tiering.
     *
     * @param before including the inherited ones; empty for a new topic
     * @param own the settings that the topic has set afterwards
     * @param after including the inherited ones; each is valid by itself
     */
    static Optional<Refusal> check(Map<String, String> before, Map<String, String> own, Map<String, String> after) {
        if (enables(own) && !isTiered(after)) {
            return invalid(
                    "a compacted topic cannot have " + ENABLE + "=true",
                    "use cleanup.policy=delete, or keep the topic on the nodes' disks");
        }
        if (!isTiered(after)) {
            return isTiered(before) && !isSet(after, DELETE_ON_DISABLE)
                    ? invalid(
                            "ending tiered storage would delete the records that a replica has only in the bucket",
                            "to keep them and only end the uploads, set " + COPY_DISABLE
                                    + "=true; to delete them, also set " + DELETE_ON_DISABLE + "=true")
                    : Optional.empty();
        }
        Map<String, Object> values = TopicConfigs.values(after);
        for (String key : List.of(LOCAL_MS, LOCAL_BYTES)) {
            long local = local(values, key);
            long total = total(values, key);
            if (own.containsKey(key) && total >= 0 && (local < 0 || local > total)) {
                return invalid(
                        key + " " + local + " is more than " + totalKey(key) + " " + total,
                        "lower the first, or raise the second");
            }
            if (own.containsKey(lagKey(key)) && local >= 0 && lag(values, key) > local) {
                return invalid(
                        lagKey(key) + " " + lag(values, key) + " is more than " + key + " " + local,
                        "lower the first, or raise the second");
            }
            if (isSet(after, COPY_DISABLE) && local != total) {
                return invalid(
                        "with " + COPY_DISABLE + "=true new records stay on the disks, so " + key
                                + " cannot be honoured",
                        "set it to " + AS_TOTAL);
            }
        }
        return Optional.empty();
    }

    private static Optional<Refusal> invalid(String message, String hint) {
        return Optional.of(new Refusal(ErrorCode.INVALID_CONFIG, message, hint));
    }
}
