package io.raftlog.broker.listener.kafka;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;

/**
 * Finds the entries that occur more than once in a request. Kafka refuses all occurrences, because their order is
 * undefined.
 */
final class Duplicates {
    private Duplicates() {}

    static <T, K> Set<K> of(Collection<T> entries, Function<T, K> key) {
        Set<K> seen = new HashSet<>();
        Set<K> duplicates = new HashSet<>();
        for (T entry : entries) {
            if (!seen.add(key.apply(entry))) {
                duplicates.add(key.apply(entry));
            }
        }
        return duplicates;
    }
}
