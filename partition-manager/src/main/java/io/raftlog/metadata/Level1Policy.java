package io.raftlog.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ValidList;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;

/**
 * The policy of 0.9.0, which ran it on every replica. It applies to the topic commands of cluster level 1, so that a log
 * of that level gives the state that 0.9.0 gives.
 *
 * <p><b>Never change this class.</b> Settings change in {@link TopicConfigs}, and placement in {@link ReplicaPlacement}.
 *
 * <p>Immutable.
 */
final class Level1Policy implements TopicPolicy {
    private static final Validator ANY = (key, value) -> {};

    /** Kafka's parser takes quadratic time in a run of whitespace. */
    private static final Pattern WHITESPACE = Pattern.compile("\\s{2,}");

    private static final Pattern RACK = Pattern.compile("[a-zA-Z0-9._:/-]{1,64}");
    private static final Pattern REPLICA = Pattern.compile("([0-9]+:[0-9]+)?");

    static final Level1Policy INSTANCE = new Level1Policy();

    private record Setting(ConfigDef.Type type, Validator range) {}

    private final Map<String, Setting> settings = new TreeMap<>();

    private Level1Policy() {
        define(BOOLEAN, ANY, "preallocate", "unclean.leader.election.enable");
        define(BOOLEAN, ANY, "remote.log.copy.disable", "remote.log.delete.on.disable");
        define(BOOLEAN, range(value -> value.equals(false)), "remote.storage.enable");
        define(DOUBLE, between(0, 1), "min.cleanable.dirty.ratio");
        define(INT, atLeast(0), "index.interval.bytes", "max.message.bytes");
        define(INT, atLeast(1), "min.insync.replicas");
        define(INT, atLeast(4), "segment.index.bytes");
        define(INT, atLeast(1 << 20), "segment.bytes");
        define(INT, between(1, Integer.MAX_VALUE - 8), "max.decompressed.message.bytes");
        define(INT, range(Set.of(-1, 1, 2, 3, 4, 5, 6, 7, 8, 9)::contains), "compression.gzip.level");
        define(INT, between(1, 17), "compression.lz4.level");
        define(INT, between(-131_072, 22), "compression.zstd.level");
        define(LONG, ANY, "retention.bytes");
        define(LONG, atLeast(-2), "local.retention.bytes", "local.retention.ms");
        define(LONG, atLeast(-1), "retention.ms");
        define(LONG, atLeast(0), "delete.retention.ms", "file.delete.delay.ms", "flush.ms", "segment.jitter.ms");
        define(LONG, atLeast(0), "message.timestamp.after.max.ms", "message.timestamp.before.max.ms");
        define(LONG, atLeast(0), "min.compaction.lag.ms");
        define(LONG, atLeast(1), "flush.messages", "max.compaction.lag.ms", "segment.ms");
        define(STRING, ANY, "mirror.source");
        define(STRING, ValidString.in("CreateTime", "LogAppendTime"), "message.timestamp.type");
        define(STRING, ValidString.in("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"), "compression.type");
        define(LIST, ValidList.in("compact", "delete"), "cleanup.policy");
        define(LIST, range(racks -> ((List<?>) racks).size() <= 16 && allMatch(racks, RACK)), "leader.racks");
        Validator replicas = range(list -> list.equals(List.of("*")) || allMatch(list, REPLICA));
        define(LIST, replicas, "leader.replication.throttled.replicas", "follower.replication.throttled.replicas");
    }

    private void define(ConfigDef.Type type, Validator range, String... keys) {
        for (String key : keys) {
            settings.put(key, new Setting(type, range));
        }
    }

    private static Validator range(Predicate<Object> valid) {
        return (key, value) -> {
            if (!valid.test(value)) {
                throw new ConfigException(key, value);
            }
        };
    }

    private static boolean allMatch(Object list, Pattern pattern) {
        return ((List<?>) list)
                .stream()
                        .allMatch(element -> pattern.matcher(element.toString()).matches());
    }

    Set<String> keys() {
        return Collections.unmodifiableSet(settings.keySet());
    }

    @Override
    public Optional<Refusal> checkKey(String key) {
        return settings.containsKey(key) ? Optional.empty() : invalid("unknown topic config " + key);
    }

    @Override
    public Optional<Refusal> checkConfigs(Map<String, String> configs, int replicationFactor) {
        try {
            new TreeMap<>(configs).forEach(this::validate);
        } catch (ConfigException e) {
            return invalid(String.valueOf(e.getMessage()));
        }
        long minLag = Long.parseLong(
                configs.getOrDefault("min.compaction.lag.ms", "0").trim());
        String maxLag = configs.get("max.compaction.lag.ms");
        return maxLag != null && minLag > Long.parseLong(maxLag.trim())
                ? invalid("min.compaction.lag.ms is more than max.compaction.lag.ms")
                : TopicRules.checkInSync(configs, replicationFactor);
    }

    private void validate(String key, String value) {
        Setting setting = settings.get(key);
        if (setting == null) {
            throw new ConfigException("unknown topic config " + key);
        } else if (value.getBytes(UTF_8).length > Short.MAX_VALUE) {
            throw new ConfigException("the value of " + key + " has more than " + Short.MAX_VALUE + " bytes");
        }
        Object parsed = ConfigDef.parseType(key, WHITESPACE.matcher(value).replaceAll(" "), setting.type());
        // ConfigDef drops the duplicates of a list before a ValidList sees it.
        setting.range()
                .ensureValid(
                        key,
                        setting.range() instanceof ValidList
                                ? ((List<?>) parsed).stream().distinct().toList()
                                : parsed);
    }

    private static Optional<Refusal> invalid(String message) {
        return Optional.of(Refusal.of(ErrorCode.INVALID_CONFIG, message));
    }

    @Override
    public List<List<Integer>> place(NewPartitions partitions) {
        return new Level1Placement(partitions).place(partitions.count(), partitions.replicationFactor());
    }
}
