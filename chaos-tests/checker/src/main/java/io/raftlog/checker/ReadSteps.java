package io.raftlog.checker;

import io.raftlog.checker.facts.PartitionFacts;
import io.raftlog.history.Read;
import java.util.OptionalInt;

/**
 * Classifies the step of a reader from one record of a partition to the next, in the partition's order.
 *
 * <p>A step skips records if the index in the partition's order grows by more than one. It goes back if the first
 * offset of the new value is not above the previous offset. So reading the second copy of a duplicated value counts as
 * going back, and the record after that copy does not count as a skip.
 */
final class ReadSteps {

    enum Step {
        NEXT,
        SKIP,
        BACK,
        /** One of the two records is not in the partition's order, which another detector reports. */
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
        // A fast path, because looking up millions of values takes long, and nearly all have only one offset.
        return partition.isRepeating()
                ? partition
                        .trace(read.value())
                        .map(trace -> partition.order().index(trace.firstOrdered()))
                        .orElse(OptionalInt.empty())
                        .orElse(index)
                : index;
    }

    /** Whether the record is in the partition's order. */
    static boolean isOrdered(PartitionFacts partition, Read read) {
        return partition.order().index(read.offset()).isPresent();
    }
}
