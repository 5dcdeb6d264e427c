package io.raftlog.tools.admin.search;

import io.raftlog.client.admin.Topic;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Where a search continues: an offset for each partition. The offset is inclusive for oldest first, and exclusive for
 * newest first. As text it is the beginning of the topic's id and the offsets, as in {@code 3f2a9c1e.120.0.88}.
 *
 * <p>Immutable.
 */
final class Cursor {
    private static final Pattern TEXT = Pattern.compile("[0-9a-f]{8}(?:\\.\\d{1,18})++");

    private final String topicId;
    private final long[] offsets;

    private Cursor(Topic topic, long[] offsets) {
        this.topicId = topic.id().toString().substring(0, 8);
        this.offsets = offsets;
    }

    /** The cursor at which a search in this order enters the ranges. */
    static Cursor before(Topic topic, List<OffsetRange> ranges, Order order) {
        long[] offsets = new long[topic.partitions().size()];
        ranges.forEach(range -> offsets[range.partition()] = order == Order.OLDEST_FIRST ? range.from() : range.to());
        return new Cursor(topic, offsets);
    }

    /** @throws CommandFailure if the text is not a cursor of this topic */
    static Cursor parse(Topic topic, String text) {
        if (!TEXT.matcher(text).matches()) {
            throw CommandFailure.usage(
                    "\"" + Names.printable(text) + "\" is not a cursor", "pass a cursor as the last response gave it");
        }
        Cursor cursor = new Cursor(
                topic,
                Arrays.stream(text.split("\\."))
                        .skip(1)
                        .mapToLong(Long::parseLong)
                        .toArray());
        if (!text.startsWith(cursor.topicId)) {
            throw CommandFailure.usage(
                    "the cursor belongs to another topic, or \"" + topic.name() + "\" was deleted and created again",
                    "begin again without a cursor");
        }
        return cursor;
    }

    /** The offset of a partition; 0 if the partition is newer than the cursor. */
    long offset(int partition) {
        return partition < offsets.length ? offsets[partition] : 0;
    }

    @Override
    public String toString() {
        return topicId + Arrays.stream(offsets).mapToObj(offset -> "." + offset).collect(Collectors.joining());
    }
}
