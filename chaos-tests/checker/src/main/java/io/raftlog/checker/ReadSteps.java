package io.raftlog.checker;

import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.history.Read;
import java.util.OptionalInt;

/**
 * Classifies the transition between two records that a consumer read consecutively from one partition.
 *
 * <p>The transition is a skip if the index in the partition's {@code OffsetOrder} grows by more than one. It is a step
 * back if the second record's value first occurs at or before the first record's offset. Reading the second copy of a
 * duplicated value is therefore a step back, but the copy has an index of its own, so the transition from it to the
 * next record is not a skip.
 */
final class ReadSteps {

    enum Step {
        NEXT,
        SKIP,
        BACK,
        /**
         * One of the two records is missing from the partition's {@code OffsetOrder}. Another detector reports that
         * anomaly.
         */
        UNKNOWN
    }

    private ReadSteps() {}

    static Step step(PartitionFacts partition, Read from, Read to) {
        OptionalInt before = partition.order().index(from.offset());
        OptionalInt after = partition.order().index(to.offset());
        if (before.isEmpty() || after.isEmpty()) {
            return Step.UNKNOWN;
        }
        if (Math.min(first(partition, to, after.getAsInt()), after.getAsInt()) <= before.getAsInt()) {
            return Step.BACK;
        }
        return after.getAsInt() > before.getAsInt() + 1 ? Step.SKIP : Step.NEXT;
    }

    private static int first(PartitionFacts partition, Read read, int index) {
        // Skip the lookup if the partition has no duplicates, because looking up millions of values is slow.
        return partition.isRepeating()
                ? partition
                        .trace(read.value())
                        .map(trace -> partition.order().index(trace.firstOrdered()))
                        .orElse(OptionalInt.empty())
                        .orElse(index)
                : index;
    }

    /** Whether the partition's {@code OffsetOrder} contains the record. */
    static boolean isOrdered(PartitionFacts partition, Read read) {
        return partition.order().index(read.offset()).isPresent();
    }
}
