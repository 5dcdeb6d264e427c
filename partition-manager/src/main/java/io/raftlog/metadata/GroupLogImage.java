package io.raftlog.metadata;

import java.util.Comparator;
import java.util.List;

/**
 * A compacted snapshot of the group log: the last record of each key, without tombstones.
 *
 * <p>Immutable.
 *
 * @param epoch the epoch of the latest coordinator; 0 if there was none
 * @param endOffset the offset of the next record
 * @param records in no particular order
 */
public record GroupLogImage(long epoch, long endOffset, List<Kept> records) {
    public static final GroupLogImage EMPTY = new GroupLogImage(0, 0, List.of());

    /** @param offset the record's offset in the log before compaction */
    public record Kept(long offset, GroupRecord record) {}

    /** The records in the order of their offsets. */
    public List<Kept> inOrder() {
        return records.stream().sorted(Comparator.comparingLong(Kept::offset)).toList();
    }
}
