package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/**
 * A client's change to the settings of one resource. The constructor throws {@link RequestException} if a key is
 * duplicated or has no value.
 *
 * <p>Immutable.
 *
 * @param replacesAll whether all other settings are deleted, as in the non-incremental AlterConfigs
 */
public record ConfigChange(List<Operation> operations, boolean replacesAll) {
    /** APPEND and SUBTRACT change the elements of a list (KIP-339). */
    public enum OpType {
        SET,
        DELETE,
        APPEND,
        SUBTRACT
    }

    /** @param value null only for {@code DELETE} */
    public record Operation(
            OpType type, String key, @Nullable String value) {}

    public ConfigChange {
        operations = List.copyOf(operations);
        Set<String> keys = new HashSet<>();
        for (Operation operation : operations) {
            if (!keys.add(operation.key())) {
                throw RequestException.invalid(operation.key() + " is changed twice");
            } else if (operation.value() == null && operation.type() != OpType.DELETE) {
                throw RequestException.invalid(operation.key() + " has no value");
            }
        }
    }

    /** Whether the current configs must be known to work out what this change sets and removes. */
    boolean isRelative() {
        return replacesAll
                || operations.stream()
                        .anyMatch(
                                operation -> operation.type() == OpType.APPEND || operation.type() == OpType.SUBTRACT);
    }

    /**
     * The configs after the change. The values are not validated.
     *
     * @param set the configs before the change
     * @throws RequestException if APPEND or SUBTRACT is applied to a config that is not a list
     */
    Map<String, String> applyTo(Map<String, String> set, ConfigDef definitions) {
        Map<String, String> after = new HashMap<>(replacesAll ? Map.of() : set);
        for (Operation operation : operations) {
            String key = operation.key();
            switch (operation.type()) {
                case DELETE -> after.remove(key);
                case SET -> after.put(key, Objects.requireNonNull(operation.value()));
                case APPEND, SUBTRACT -> after.put(key, changedList(operation, set.get(key), definitions));
            }
        }
        return after;
    }

    /** The keys that a change sets, and those that it resets to their defaults. */
    record Delta(Map<String, String> set, Set<String> unset) {}

    /**
     * Like {@link #applyTo}, but returns only the changed keys, so that concurrent changes to other keys are preserved.
     */
    Delta delta(Map<String, String> before, ConfigDef definitions) {
        Set<String> changed = new HashSet<>(replacesAll ? before.keySet() : Set.of());
        operations.forEach(operation -> changed.add(operation.key()));
        Map<String, String> set = applyTo(before, definitions);
        set.keySet().retainAll(changed);
        changed.removeIf(
                key -> set.containsKey(key) || !definitions.configKeys().containsKey(key));
        return new Delta(set, changed);
    }

    private static String changedList(Operation operation, @Nullable String set, ConfigDef definitions) {
        ConfigDef.ConfigKey key = definitions.configKeys().get(operation.key());
        if (key == null || key.type != ConfigDef.Type.LIST) {
            throw new RequestException(
                    ErrorCode.INVALID_CONFIG,
                    operation.key() + " is not a list, so " + operation.type() + " does not apply",
                    "use SET");
        }
        String before = set == null ? ConfigDef.convertToString(key.defaultValue, key.type) : set;
        List<String> elements = new ArrayList<>(List.of(before.split(",", -1)));
        elements.removeIf(String::isEmpty);
        // As in Kafka, elements are not trimmed before they are compared, and trailing commas are dropped.
        List<String> named = List.of(Objects.requireNonNull(operation.value()).split(",", 0));
        if (operation.type() == OpType.SUBTRACT) {
            // An element that the request names n times is removed from the list at most n times.
            Map<String, Integer> remaining = new HashMap<>();
            named.forEach(element -> remaining.merge(element, 1, Integer::sum));
            elements.removeIf(element -> remaining.merge(element, -1, Integer::sum) >= 0);
        } else {
            Set<String> present = new HashSet<>(elements);
            named.stream().filter(present::add).forEach(elements::add);
        }
        return String.join(",", elements);
    }
}
