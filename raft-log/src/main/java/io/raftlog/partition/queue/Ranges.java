package io.raftlog.partition.queue;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Maps offsets to values, and stores a run of equal values once. No cost depends on the number of offsets, because a range of
 * a compacted log may span billions. Each {@code first} is inclusive, and each {@code end} exclusive.
 *
 * <p>Not thread-safe.
 */
final class Ranges<V> {
    record Range<V>(long first, long end, V value) {
        long size() {
            return end - first;
        }

        /** The part within these offsets. It ends before it begins if they do not overlap. */
        Range<V> cutTo(long from, long to) {
            return from <= first && end <= to ? this : new Range<>(Math.max(from, first), Math.min(to, end), value);
        }
    }

    private final NavigableMap<Long, Range<V>> byFirst = new TreeMap<>();
    private long recordCount;

    /** How many offsets have a value. */
    long recordCount() {
        return recordCount;
    }

    /** All ranges, in ascending order. */
    Collection<Range<V>> all() {
        return byFirst.values();
    }

    /** The ranges that overlap these offsets, cut to them. */
    List<Range<V>> within(long first, long end) {
        return overlapping(first, end).stream()
                .map(range -> range.cutTo(first, end))
                .toList();
    }

    private List<Range<V>> overlapping(long first, long end) {
        if (first >= end) {
            return List.of();
        }
        Map.Entry<Long, Range<V>> before = byFirst.lowerEntry(first);
        long from = before != null && before.getValue().end() > first ? before.getKey() : first;
        return List.copyOf(byFirst.subMap(from, end).values());
    }

    void put(long first, long end, V value) {
        remove(first, end);
        recordCount += end - first;
        long from = first;
        long to = end;
        for (Range<V> neighbor : overlapping(first - 1, end + 1)) {
            if (neighbor.value().equals(value)) {
                byFirst.remove(neighbor.first());
                from = Math.min(from, neighbor.first());
                to = Math.max(to, neighbor.end());
            }
        }
        add(from, to, value);
    }

    /** Returns how many of these offsets had a value. */
    long remove(long first, long end) {
        long removed = 0;
        for (Range<V> range : overlapping(first, end)) {
            byFirst.remove(range.first());
            add(range.first(), first, range.value());
            add(end, range.end(), range.value());
            removed += Math.min(end, range.end()) - Math.max(first, range.first());
        }
        recordCount -= removed;
        return removed;
    }

    private void add(long first, long end, V value) {
        if (first < end) {
            byFirst.put(first, new Range<>(first, end, value));
        }
    }
}
