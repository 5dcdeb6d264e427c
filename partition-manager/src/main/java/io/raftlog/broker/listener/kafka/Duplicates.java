package io.raftlog.broker.listener.kafka;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Finds the entries that occur more than once in a request. Kafka refuses all occurrences, because their order is
 * undefined.
 */
final class Duplicates {
    static final int MAX_REPETITIONS = 3;

    /**
     * The limit on duplicate partition entries in a request. An entry is small, but each duplicate is processed
     * separately.
     */
    static final int MAX_REPEATED_PARTITIONS = 32;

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

    /**
     * Returns a query's entries, dropping all duplicates after the first {@link #MAX_REPETITIONS}. Kafka answers every
     * repetition, which lets a small request cause a response of any size. The first few repetitions are kept, so that
     * ordinary requests get the same response as from Kafka.
     */
    static <T> List<T> limit(List<T> entries, Function<T, String> key) {
        Predicate<String> isKept = limiter(MAX_REPETITIONS);
        return entries.stream().filter(entry -> isKept.test(key.apply(entry))).toList();
    }

    static List<String> limit(List<String> names) {
        return limit(names, name -> name);
    }

    /**
     * Creates a stateful filter that accepts the first occurrence of each key, and at most {@code maxRepetitions}
     * duplicates in total.
     */
    static <K extends Comparable<K>> Predicate<K> limiter(int maxRepetitions) {
        Set<K> seen = new HashSet<>();
        AtomicInteger repetitions = new AtomicInteger();
        return key -> seen.add(key) || repetitions.incrementAndGet() <= maxRepetitions;
    }
}
