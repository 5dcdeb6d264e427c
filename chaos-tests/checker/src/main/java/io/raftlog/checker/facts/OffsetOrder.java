package io.raftlog.checker.facts;

import java.util.Arrays;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Assigns the consecutive indexes 0, 1, 2, ... to those offsets of a partition that hold a record.
 *
 * <p>Immutable.
 */
public final class OffsetOrder {
    private final long[] offsets;

    private OffsetOrder(long[] offsets) {
        this.offsets = offsets;
    }

    /** Creates the order from offsets that may be unsorted and may contain duplicates. */
    static OffsetOrder of(long[] offsets) {
        long[] sorted = offsets.clone();
        Arrays.sort(sorted);
        int distinct = 0;
        for (long offset : sorted) {
            if (distinct == 0 || sorted[distinct - 1] != offset) {
                sorted[distinct++] = offset;
            }
        }
        return new OffsetOrder(Arrays.copyOf(sorted, distinct));
    }

    /** The index of an offset; empty if no record is known there. */
    public OptionalInt index(long offset) {
        long guess = offsets.length == 0 ? -1 : offset - offsets[0];
        if (guess >= 0 && guess < offsets.length && offsets[(int) guess] == offset) {
            // Fast path: without gaps below the offset, its index is its distance from the first offset.
            return OptionalInt.of((int) guess);
        }
        int found = Arrays.binarySearch(offsets, offset);
        return found < 0 ? OptionalInt.empty() : OptionalInt.of(found);
    }

    public OptionalInt index(OptionalLong offset) {
        return offset.isPresent() ? index(offset.getAsLong()) : OptionalInt.empty();
    }

    public int size() {
        return offsets.length;
    }

    /** Returns the offset at this index of the order. */
    public long offset(int index) {
        return offsets[index];
    }
}
