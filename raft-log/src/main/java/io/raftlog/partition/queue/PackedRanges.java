package io.raftlog.partition.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Like {@link Ranges}, for the millions of scattered records that an outage leaves behind. A range takes one to three bytes as a
 * rule, in an immutable page. A change replaces the pages that it touches, so a checkpoint shares all pages, and a search skips a
 * page by its summary. A bitmap would be as small, but has no room for the counts and the time of each record.
 *
 * <p>A page is a sequence of ranges, each relative to the one before it. All fields after the first byte are varints:
 *
 * <pre>
 *   flags and gap 1 | gap, if it is 31 or more | size | status | deliveries | retries | excused | difference of the times
 * </pre>
 *
 * The upper three bits of the first byte tell whether the size, the counts and the time follow. If not, the size is 1, and
 * the others are as before. Two kinds of ranges often alternate, such as delayed and retried ones. So the status 0 stands alone, and
 * returns to the counts and the time that were last replaced.
 *
 * <p>Not thread-safe. Each {@code first} is inclusive, and each {@code end} exclusive.
 */
final class PackedRanges {
    private static final int PAGE_RANGES = 128;

    /** The heap of a page without its content. */
    private static final int PAGE_BYTES = 112;

    private static final int MAX_RANGE_BYTES = 1 + 3 * 10 + 4 * 5;
    private static final int LONG_GAP = 0x1f;
    private static final int HAS_SIZE = 0x20;
    private static final int HAS_COUNTS = 0x40;
    private static final int HAS_TIME = 0x80;

    /** The status of finished records, which no page has. */
    private static final int RETURN = Status.FINISHED_VALUE;

    /** The times are the extremes of {@link Progress#notBeforeMs}. */
    private record Page(
            ByteString bytes,
            long first,
            long end,
            int ranges,
            long records,
            long earliestMs,
            long latestMs,
            int maxCharged) {
        static Page of(ByteString bytes, List<Range<Progress>> ranges) {
            long records = 0;
            long earliestMs = Long.MAX_VALUE;
            long latestMs = Long.MIN_VALUE;
            int maxCharged = Integer.MIN_VALUE;
            for (Range<Progress> range : ranges) {
                records += range.size();
                earliestMs = Math.min(earliestMs, range.value().notBeforeMs());
                latestMs = Math.max(latestMs, range.value().notBeforeMs());
                maxCharged = Math.max(maxCharged, range.value().charged());
            }
            long end = ranges.getLast().end();
            return new Page(
                    bytes, ranges.get(0).first(), end, ranges.size(), records, earliestMs, latestMs, maxCharged);
        }
    }

    private final List<Page> pages = new ArrayList<>();

    /** @param stored a result of {@link #toPages} */
    PackedRanges(List<ByteString> stored) {
        stored.forEach(bytes -> pages.add(Page.of(bytes, decode(bytes))));
    }

    List<ByteString> toPages() {
        return pages.stream().map(Page::bytes).toList();
    }

    long rangeCount() {
        return pages.stream().mapToLong(Page::ranges).sum();
    }

    long recordCount() {
        return pages.stream().mapToLong(Page::records).sum();
    }

    long heapBytes() {
        return pages.stream()
                .mapToLong(page -> PAGE_BYTES + page.bytes().size())
                .sum();
    }

    /** The lowest offset; {@link Long#MAX_VALUE} if there is none. */
    long firstOffset() {
        return pages.isEmpty() ? Long.MAX_VALUE : pages.get(0).first();
    }

    /** The ranges that overlap these offsets, cut to them, in ascending order. A page is decoded when the stream reaches it. */
    Stream<Range<Progress>> within(long first, long end) {
        return pages.subList(indexAbove(first), pages.size()).stream()
                .takeWhile(page -> page.first() < end)
                .flatMap(page -> decode(page.bytes()).stream())
                .map(range -> range.cutTo(first, end))
                .filter(range -> range.first() < range.end());
    }

    /** The first range from this offset on that is due at this time, has been charged at least this often, and passes the test. */
    Optional<Range<Progress>> firstDue(long first, long nowMs, int minCharged, Predicate<Progress> test) {
        for (int i = indexAbove(first); i < pages.size(); i++) {
            Page page = pages.get(i);
            if (page.earliestMs() <= nowMs && page.maxCharged() >= minCharged) {
                for (Range<Progress> range : decode(page.bytes())) {
                    Progress value = range.value();
                    if (range.end() > first
                            && value.notBeforeMs() <= nowMs
                            && value.charged() >= minCharged
                            && test.test(value)) {
                        return Optional.of(range.cutTo(first, Long.MAX_VALUE));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** The records that are not due yet, and when the first of them is; {@link Long#MAX_VALUE} if there is none. */
    record Delayed(long records, long dueMs) {}

    Delayed delayedAt(long nowMs) {
        long records = 0;
        long dueMs = Long.MAX_VALUE;
        for (Page page : pages) {
            if (page.earliestMs() > nowMs) {
                records += page.records();
                dueMs = Math.min(dueMs, page.earliestMs());
            } else if (page.latestMs() > nowMs) {
                for (Range<Progress> range : decode(page.bytes())) {
                    if (range.value().notBeforeMs() > nowMs) {
                        records += range.size();
                        dueMs = Math.min(dueMs, range.value().notBeforeMs());
                    }
                }
            }
        }
        return new Delayed(records, dueMs);
    }

    void put(long first, long end, Progress value) {
        // The pages beside the range take part, because it may join their ranges, or fit into one of them.
        int from = Math.max(0, Math.min(indexAbove(first - 1), pages.size() - 1));
        replace(from, Math.min(indexAbove(end) + 1, pages.size()), first, end, value);
    }

    /** Returns how many of these offsets had a value. */
    long remove(long first, long end) {
        int from = indexAbove(first);
        return from == pages.size() || pages.get(from).first() >= end
                ? 0
                : replace(from, Math.min(indexAbove(end - 1) + 1, pages.size()), first, end, null);
    }

    /** The index of the first page that ends above this offset, or the number of pages. */
    private int indexAbove(long offset) {
        int low = 0;
        int high = pages.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (pages.get(middle).end() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** Applies a change to these pages, and returns how many of its offsets had a value. A null value removes them. */
    private long replace(int from, int to, long first, long end, @Nullable Progress value) {
        List<Range<Progress>> ranges = new ArrayList<>(PAGE_RANGES + 2);
        List<Range<Progress>> above = new ArrayList<>();
        long removed = 0;
        for (Page page : pages.subList(from, to)) {
            for (Range<Progress> range : decode(page.bytes())) {
                if (range.first() < first) {
                    ranges.add(range.cutTo(0, first));
                }
                if (range.end() > end) {
                    above.add(range.cutTo(end, Long.MAX_VALUE));
                }
                removed += Math.max(0, Math.min(range.end(), end) - Math.max(range.first(), first));
            }
        }

        if (value != null) {
            append(ranges, new Range<>(first, end, value));
        }
        if (value != null || removed > 0) {
            above.forEach(range -> append(ranges, range));
            store(from, to, ranges);
        }
        return removed;
    }

    private static void append(List<Range<Progress>> ranges, Range<Progress> range) {
        int last = ranges.size() - 1;
        if (last >= 0
                && ranges.get(last).end() == range.first()
                && ranges.get(last).value().equals(range.value())) {
            ranges.set(last, new Range<>(ranges.get(last).first(), range.end(), range.value()));
        } else {
            ranges.add(range);
        }
    }

    /** Replaces these pages. Neighbors that fit are merged in, so that the pages stay about half full at least. */
    private void store(int from, int to, List<Range<Progress>> ranges) {
        if (from > 0 && pages.get(from - 1).ranges() + ranges.size() <= PAGE_RANGES) {
            ranges.addAll(0, decode(pages.get(--from).bytes()));
        }
        if (to < pages.size() && pages.get(to).ranges() + ranges.size() <= PAGE_RANGES) {
            ranges.addAll(decode(pages.get(to++).bytes()));
        }
        // Most ranges are added at the end, where a full page is left behind. Elsewhere the next change would split it
        // again.
        int count = (ranges.size() + PAGE_RANGES - 1) / PAGE_RANGES;
        int each = to == pages.size() ? PAGE_RANGES : (ranges.size() + count - 1) / Math.max(1, count);
        List<Page> stored = new ArrayList<>();
        for (int i = 0; i < ranges.size(); i += each) {
            List<Range<Progress>> part = ranges.subList(i, Math.min(i + each, ranges.size()));
            stored.add(Page.of(encode(part), part));
        }
        if (stored.size() == 1 && to == from + 1) {
            pages.set(from, stored.get(0));
        } else {
            pages.subList(from, to).clear();
            pages.addAll(from, stored);
        }
    }

    private static ByteString encode(List<Range<Progress>> ranges) {
        byte[] bytes = new byte[ranges.size() * MAX_RANGE_BYTES];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        long end = 0;
        Progress before = Progress.NEW;
        Progress replaced = Progress.NEW;
        try {
            for (Range<Progress> range : ranges) {
                Progress value = range.value();
                long gap = range.first() - end;
                boolean hasSize = range.size() > 1;
                boolean hasCounts = !haveSameCounts(value, before);
                boolean returns = hasCounts && haveSameCounts(value, replaced);
                long baseMs = (returns ? replaced : before).notBeforeMs();
                boolean hasTime = value.notBeforeMs() != baseMs;
                out.write((byte) (Math.min(gap, LONG_GAP)
                        | (hasSize ? HAS_SIZE : 0)
                        | (hasCounts ? HAS_COUNTS : 0)
                        | (hasTime ? HAS_TIME : 0)));
                if (gap >= LONG_GAP) {
                    out.writeUInt64NoTag(gap);
                }
                if (hasSize) {
                    out.writeUInt64NoTag(range.size());
                }
                if (returns) {
                    out.writeUInt32NoTag(RETURN);
                } else if (hasCounts) {
                    out.writeUInt32NoTag(value.status().getNumber());
                    out.writeUInt32NoTag(value.deliveries());
                    out.writeUInt32NoTag(value.retries());
                    out.writeUInt32NoTag(value.excused());
                }
                if (hasTime) {
                    out.writeSInt64NoTag(value.notBeforeMs() - baseMs);
                }
                end = range.end();
                replaced = hasCounts ? before : replaced;
                before = value;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return UnsafeByteOperations.unsafeWrap(Arrays.copyOf(bytes, out.getTotalBytesWritten()));
    }

    private static boolean haveSameCounts(Progress one, Progress other) {
        return one.status() == other.status()
                && one.deliveries() == other.deliveries()
                && one.retries() == other.retries()
                && one.excused() == other.excused();
    }

    private static List<Range<Progress>> decode(ByteString bytes) {
        List<Range<Progress>> ranges = new ArrayList<>(PAGE_RANGES);
        CodedInputStream in = bytes.newCodedInput();
        long end = 0;
        Progress value = Progress.NEW;
        Progress replaced = Progress.NEW;
        try {
            while (!in.isAtEnd()) {
                int flags = in.readRawByte();
                long first = end + ((flags & LONG_GAP) == LONG_GAP ? in.readUInt64() : flags & LONG_GAP);
                end = first + ((flags & HAS_SIZE) == 0 ? 1 : in.readUInt64());
                if ((flags & HAS_COUNTS) != 0) {
                    Progress before = value;
                    int status = in.readUInt32();
                    value = status == RETURN
                            ? replaced
                            : new Progress(
                                    Objects.requireNonNull(Status.forNumber(status)),
                                    in.readUInt32(),
                                    in.readUInt32(),
                                    in.readUInt32(),
                                    false,
                                    before.notBeforeMs());
                    replaced = before;
                }
                if ((flags & HAS_TIME) != 0) {
                    value = value.availableAt(value.notBeforeMs() + in.readSInt64());
                }
                ranges.add(new Range<>(first, end, value));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("a malformed page of a queue: " + e.getMessage(), e);
        }
        return ranges;
    }
}
