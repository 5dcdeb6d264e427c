package io.raftlog.kafka.oracle;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Replaces broker-generated values, such as ids, with aliases, so that the responses of two brokers can be compared. An
 * alias contains the number of the exchange in which the id first appeared, so a wrong id in a later exchange still
 * shows as a difference. Sentinel values such as -1 are not replaced.
 *
 * <p>Each session has its own instance. Confined to one thread.
 */
final class Aliases {
    /** Maps the name of each id field to the kind of id that it holds. */
    private static final Map<String, String> IDS = Map.ofEntries(
            Map.entry("topicId", "topic"),
            Map.entry("clusterId", "cluster"),
            Map.entry("producerId", "producer"),
            Map.entry("ongoingTxnProducerId", "producer"),
            Map.entry("memberId", "member"),
            Map.entry("leader", "member"),
            Map.entry("sessionId", "session"),
            Map.entry("leaderEpoch", "epoch"),
            Map.entry("currentLeaderEpoch", "epoch"),
            Map.entry("lastFetchedEpoch", "epoch"),
            Map.entry("partitionLeaderEpoch", "epoch"));

    private static final Pattern TIME = Pattern.compile("(?i).*(timestamp|timeMs)");
    private static final Pattern RUN_SCOPED_NAME = Pattern.compile("(?s)run\\d+-.*");
    private static final Set<String> NAMES =
            Set.of("name", "topic", "topicName", "groupId", "transactionalId", "resourceName");

    private final String prefix;
    private final String address;
    private final long startMs;
    private final long endMs;
    private final Map<String, String> aliases = new HashMap<>();
    private final Map<String, Integer> uses = new HashMap<>();

    /**
     * Timestamps from {@code startMs} to {@code endMs}, both inclusive, are assumed to come from the broker's clock,
     * and get the alias {@code now}.
     */
    Aliases(String prefix, String address, long startMs, long endMs) {
        this.prefix = prefix;
        this.address = address;
        this.startMs = startMs;
        this.endMs = endMs;
    }

    /**
     * Returns a copy of the tree with aliases for ids and names for error codes. Topics and groups that belong to other
     * runs are removed.
     */
    Object apply(Map<String, Object> tree, int exchange) {
        return node("", tree, Map.of(), exchange);
    }

    private Object node(String field, Object value, Map<?, ?> parent, int exchange) {
        if (value instanceof Map<?, ?> fields) {
            if (fields.get("name") instanceof String name
                    && Topic.isInternal(name)
                    && fields.containsKey("isInternal")) {
                return fields; // Only Kafka has internal topics, so they must not get aliases.
            }
            Map<Object, Object> aliased = new LinkedHashMap<>();
            fields.forEach((name, each) -> aliased.put(name, node((String) name, each, fields, exchange)));
            return aliased;
        } else if (value instanceof List<?> elements) {
            List<Object> aliased = new ArrayList<>();
            elements.stream()
                    .filter(element -> !belongsToAnotherRun(element))
                    .forEach(element -> aliased.add(node(field, element, parent, exchange)));
            return aliased;
        } else if (value instanceof Short code && field.matches("errorCode|.*ErrorCode")) {
            return Errors.forCode(code).name();
        } else if (value instanceof Long time && TIME.matcher(field).matches() && time >= startMs && time <= endMs) {
            return "now";
        } else if (field.equals("port") && address.endsWith(":" + value)) {
            return "port";
        } else if (field.equals("epoch") && parent.containsKey("endOffset")) {
            return node("leaderEpoch", value, parent, exchange);
        } else if (field.equals("leaderEpoch")
                && value.equals(0)
                && (Objects.equals(parent.get("leaderId"), 0) || Objects.equals(parent.get("startOffset"), -1L))) {
            return value; // The responses of share groups have 0 for no epoch.
        } else if (IDS.containsKey(field) && !isSentinel(field, value)) {
            // A topic id's alias includes the topic's name, because several topics may appear at once, in any order.
            Object name = field.equals("topicId") ? parent.get("name") : null;
            String alias = IDS.get(field) + (name == null ? "" : ":" + name) + "@" + exchange;
            return aliases.computeIfAbsent(
                    IDS.get(field) + " " + value, _ -> alias + "'".repeat(uses.merge(alias, 1, Integer::sum) - 1));
        }
        return value;
    }

    private static boolean isSentinel(String field, Object id) {
        if (id instanceof Number number) {
            return field.equals("sessionId") ? number.intValue() == 0 : number.longValue() < 0;
        }
        return id == null || id.equals("") || id.equals(Uuid.ZERO_UUID);
    }

    private boolean belongsToAnotherRun(Object element) {
        return element instanceof Map<?, ?> fields
                && NAMES.stream()
                        .anyMatch(field -> fields.get(field) instanceof String name
                                && RUN_SCOPED_NAME.matcher(name).matches()
                                && !name.startsWith(prefix));
    }
}
