package io.raftlog.kafka.oracle;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A field in which two responses differ.
 *
 * @param field a path such as {@code topics[orders].partitions[0].errorCode}; empty for the response as a whole
 * @param kafka Kafka's value, or {@code absent} if only raftlog's response has the element
 */
record Difference(String field, String kafka, String raftlog) {
    /**
     * The fields by which array elements are matched. Their positions cannot be used, because Kafka returns most arrays
     * in hash order.
     */
    private static final List<String> KEYS = List.of(
            "name",
            "topic",
            "topicName",
            "topicId",
            "groupId",
            "transactionalId",
            "resourceName",
            "key",
            "memberId",
            "partitionIndex",
            "partition",
            "index",
            "partitionId",
            "apiKey",
            "firstOffset",
            "subtopologyId",
            "entityType",
            "user");

    private static final String ABSENT = "absent";

    /** Returns the differences between two trees that {@link Messages#tree} has built. */
    static List<Difference> between(Object kafka, Object raftlog) {
        List<Difference> found = new ArrayList<>();
        compare("", kafka, raftlog, found);
        return found;
    }

    /**
     * Whether {@code other} may have caused this difference. That is assumed if both are in the same top-level element,
     * such as a topic, or {@code other} concerns the whole response.
     */
    boolean mayFollowFrom(Difference other) {
        return field.startsWith(other.field.substring(0, other.field.indexOf(']') + 1));
    }

    private static void compare(String path, Object kafka, Object raftlog, List<Difference> found) {
        if (kafka instanceof Map<?, ?> left && raftlog instanceof Map<?, ?> right) {
            for (Object field : union(left, right)) {
                compare(
                        path.isEmpty() ? field.toString() : path + "." + field,
                        left.get(field),
                        right.get(field),
                        found);
            }
        } else if (kafka instanceof List<?> left && raftlog instanceof List<?> right && hasStructs(left, right)) {
            Map<String, Object> leftByKey = byKey(left);
            Map<String, Object> rightByKey = byKey(right);
            for (Object key : union(leftByKey, rightByKey)) {
                compare(
                        path + "[" + key + "]",
                        leftByKey.getOrDefault(key, ABSENT),
                        rightByKey.getOrDefault(key, ABSENT),
                        found);
            }
        } else if (!Objects.equals(print(kafka), print(raftlog)) || (kafka == null) != (raftlog == null)) {
            found.add(new Difference(path, print(kafka), print(raftlog)));
        }
    }

    private static String print(Object value) {
        return value instanceof List<?> list
                ? list.stream().map(String::valueOf).sorted().toList().toString()
                : String.valueOf(value);
    }

    private static boolean hasStructs(List<?> left, List<?> right) {
        return Stream.concat(left.stream(), right.stream()).anyMatch(Map.class::isInstance);
    }

    private static Set<Object> union(Map<?, ?> left, Map<?, ?> right) {
        Set<Object> keys = new LinkedHashSet<>(left.keySet());
        keys.addAll(right.keySet());
        return keys;
    }

    /**
     * Indexes the elements of an array by key. Elements with a duplicate key, or without a key, are numbered in order.
     */
    private static Map<String, Object> byKey(List<?> elements) {
        Map<String, Object> byKey = new LinkedHashMap<>();
        for (Object element : elements) {
            String key = element instanceof Map<?, ?> fields ? key(fields) : "";
            String unique = key.isEmpty() ? "#0" : key;
            for (int position = 1; byKey.containsKey(unique); position++) {
                unique = key + "#" + position;
            }
            byKey.put(unique, element);
        }
        return byKey;
    }

    private static String key(Map<?, ?> fields) {
        if (fields.containsKey("entity")) {
            return print(fields.get("entity"));
        }
        // ACLs are grouped by resource pattern, and several patterns may have the same name.
        if (fields.containsKey("acls")) {
            return fields.get("resourceType") + "/" + fields.get("patternType") + "/" + fields.get("resourceName");
        }
        // Only producer states are keyed by producer id. Batches have that field too, but their order matters.
        Stream<String> keys = fields.containsKey("lastSequence") ? Stream.of("producerId") : KEYS.stream();
        return keys.map(fields::get)
                .filter(Objects::nonNull)
                .limit(1)
                .map(Object::toString)
                .collect(Collectors.joining());
    }

    @Override
    public String toString() {
        return (field.isEmpty() ? "response" : field) + ": Kafka " + kafka + ", raftlog " + raftlog;
    }
}
