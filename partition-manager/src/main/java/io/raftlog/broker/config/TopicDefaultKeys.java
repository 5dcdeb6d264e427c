package io.raftlog.broker.config;

import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** The names that the defaults for topic settings have on a Kafka broker, such as {@code log.retention.ms}. */
public final class TopicDefaultKeys {
    private static final Set<String> TOPIC_KEYS =
            Set.copyOf(TopicConfigs.definitions().names());
    private static final Pattern WITHOUT_DEFAULT = Pattern.compile("(leader|follower|mirror|errors)\\..*");
    /** Kafka has no default for these. They have one here, under the topic's name, so that all topics can be tiered. */
    private static final Pattern OWN_DEFAULT = Pattern.compile("remote\\.(storage|log)\\..*");

    private static final Pattern SAME_NAME =
            Pattern.compile("(compression|unclean|min\\.insync|max\\.decompressed)\\..*");

    /** All other names are those of topics, with the prefix {@code log.}. */
    private static final Map<String, String> IRREGULAR = Map.ofEntries(
            Map.entry("segment.ms", "log.roll.ms"),
            Map.entry("segment.jitter.ms", "log.roll.jitter.ms"),
            Map.entry("segment.index.bytes", "log.index.size.max.bytes"),
            Map.entry("flush.messages", "log.flush.interval.messages"),
            Map.entry("flush.ms", "log.flush.interval.ms"),
            Map.entry("max.message.bytes", "message.max.bytes"),
            Map.entry("file.delete.delay.ms", "log.segment.delete.delay.ms"),
            Map.entry("delete.retention.ms", "log.cleaner.delete.retention.ms"),
            Map.entry("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
            Map.entry("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
            Map.entry("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"));

    private TopicDefaultKeys() {}

    /** The broker's name of a topic setting; empty if Kafka has no default for it. */
    public static Optional<String> brokerKey(String topicKey) {
        return WITHOUT_DEFAULT.matcher(topicKey).matches()
                        || OWN_DEFAULT.matcher(topicKey).matches()
                ? Optional.empty()
                : Optional.of(
                        SAME_NAME.matcher(topicKey).matches()
                                ? topicKey
                                : IRREGULAR.getOrDefault(topicKey, "log." + topicKey));
    }

    /** The topic's name of a default, given either name. As in Kafka, names in hours or minutes are not dynamic. */
    public static Optional<String> topicKey(String key) {
        return TOPIC_KEYS.stream()
                .filter(each -> OWN_DEFAULT.matcher(each).matches()
                        ? each.equals(key)
                        : brokerKey(each)
                                .filter(name -> name.equals(key) || each.equals(key))
                                .isPresent())
                .findFirst();
    }

    /** The command that sets the default which this key names, in any unit; empty if it names none. */
    static Optional<String> command(String key) {
        String inMs = key.replaceFirst("\\.(hours|minutes)$", ".ms");
        return topicKey(inMs)
                .map(found -> "set it for the whole cluster: raftlog topic defaults -c " + inMs + "=VALUE");
    }

    /** The refusal to change a key that has no {@link #topicKey}. */
    public static Refusal refusal(String key) {
        return new Refusal(
                ErrorCode.INVALID_REQUEST,
                Names.printable(key) + " cannot be changed while the cluster runs",
                command(key)
                        .orElse(
                                "a node's settings are in its configuration file; those of topics: raftlog config list --topic"));
    }
}
