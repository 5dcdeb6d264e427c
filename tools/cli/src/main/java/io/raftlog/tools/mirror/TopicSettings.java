package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Topic;
import io.raftlog.metadata.TieringConfigs;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The settings that the copy of a topic gets.
 *
 * <p>Immutable.
 *
 * @param configs the settings to set
 * @param notes one line for each setting of the source that is left out or changed
 */
public record TopicSettings(Map<String, String> configs, List<String> notes) {
    private static final Set<String> KNOWN =
            Set.copyOf(TopicConfigs.definitions().names());

    /** These describe the source's machines, and not its records. */
    private static final Pattern OF_THE_CLUSTER = Pattern.compile("mirror\\..*|.*\\.throttled\\.replicas");

    /** These are never left out, because the default in their place could delete records. */
    private static final Pattern OF_DELETION =
            Pattern.compile("(delete\\.)?retention\\..*|cleanup\\.policy|min\\.compaction\\.lag\\.ms");

    /** Their defaults depend on the cluster, and do not affect the records. */
    private static final Set<String> OF_THE_NODES = Set.of("segment.bytes", "min.insync.replicas");

    /** raftlog's built-in default of each setting that a topic would inherit in silence. */
    public static final Map<String, String> DEFAULTS = defaults();

    private static Map<String, String> defaults() {
        Map<String, String> defaults = new HashMap<>(TopicConfigs.effective(Map.of(), 1, Map.of()));
        defaults.keySet().removeAll(OF_THE_NODES);
        defaults.keySet().removeAll(TieringConfigs.KEYS);
        return Map.copyOf(defaults);
    }

    /**
     * @param overrides replace the source's settings, and are not checked
     * @param isLive whether the source is a cluster. Its tiering then says nothing about that of the target, which has other disks and its own bucket
     */
    static TopicSettings of(Source.Topic topic, Map<String, String> overrides, boolean isLive) {
        Map<String, String> configs = new TreeMap<>();
        List<String> notes = new ArrayList<>();
        new TreeMap<>(topic.configs()).forEach((key, value) -> {
            if (OF_THE_CLUSTER.matcher(key).matches() || overrides.containsKey(key)) {
                return;
            }
            if (isLive && TieringConfigs.KEYS.contains(key)) {
                if (TieringConfigs.enables(Map.of(key, value))) {
                    notes.add(key + "=true is not copied. The target's topic defaults decide, unless you add -c " + key
                            + "=true");
                }
                return;
            }
            Optional<String> refusal = !KNOWN.contains(key)
                    ? Optional.of("raftlog has no such setting")
                    : TopicConfigs.check(Map.of(key, value), topic.replicas() > 0 ? topic.replicas() : 3)
                            .or(() -> TopicConfigs.checkHonoured(Map.of(key, value)))
                            .map(Refusal::message);
            if (refusal.isEmpty() || OF_DELETION.matcher(key).matches()) {
                configs.put(key, value);
            } else if (key.equals("max.message.bytes")) {
                configs.put(key, String.valueOf(RecordBatch.MAX_BYTES));
                notes.add(key + "=" + value + " becomes " + RecordBatch.MAX_BYTES + ", the size of the largest batch");
            } else {
                notes.add(key + "=" + value + " is left out: " + refusal.get());
            }
        });
        configs.putAll(overrides);
        return new TopicSettings(configs, notes);
    }

    /** The value of a setting in {@link #DEFAULTS} that is in effect on the copy. */
    public String effective(String key) {
        return configs.getOrDefault(key, DEFAULTS.getOrDefault(key, "")).trim();
    }

    public boolean isCompacted() {
        return effective("cleanup.policy").contains(TopicConfigs.COMPACT);
    }

    /** Returns the settings in which a topic differs from these, also because of its cluster's defaults. */
    Map<String, String> changesOf(Topic topic) {
        Map<String, String> changes = new TreeMap<>(DEFAULTS);
        changes.putAll(configs);
        changes.entrySet()
                .removeIf(wanted -> wanted.getValue()
                        .trim()
                        .equals(topic.configs()
                                .getOrDefault(
                                        wanted.getKey(),
                                        topic.effectiveConfigs().getOrDefault(wanted.getKey(), ""))
                                .trim()));
        return changes;
    }
}
