package io.raftlog.tools.admin.search;

import io.raftlog.client.Consumer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.records.ReadingRange;
import io.raftlog.tools.admin.schema.RecordDecoder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * Searches a topic of a cluster, one page at a time. A page scans about 16 MiB or one second, and its cursor is all that
 * the next page needs. Only committed records are read. Methods block, and throw {@link RaftlogException} or {@link
 * CommandFailure}.
 *
 * <p>A page may need several times 16 MiB of heap, so the caller must limit how many are read at once. Thread-safe.
 */
public final class TopicSearch {
    private static final int BUDGET_BYTES = 16 << 20;
    private static final Duration BUDGET_TIME = Duration.ofSeconds(1);

    /** A filter decodes a record into text, which takes several times its size. */
    private static final int MAX_FILTERED_BYTES = 4 << 20;

    /** Matching one record cannot be interrupted. This many steps take a second or two. */
    private static final int MAX_FILTER_STEPS = 100_000_000;

    /**
     * What to search, as in {@code raftlog consume}.
     *
     * @param partitions empty for all
     * @param to exclusive
     */
    public record Query(RecordFilter filter, List<Integer> partitions, LogPosition from, LogPosition to, Order order) {}

    /**
     * @param searched the number of offsets that this page has passed
     * @param remaining the number of offsets that it has not reached
     * @param uncommitted the offsets that an open transaction hides
     */
    public record Page(
            List<Hit> hits,
            String cursor,
            long searched,
            long remaining,
            long scannedBytes,
            List<OffsetRange> uncommitted) {}

    /** The offsets that a query selects, from which a cursor or retention may still take some away. */
    private record Bounds(OffsetRange selected, long logStartOffset, OffsetRange uncommitted) {}

    private final RaftlogClient client;
    private final Topic topic;
    private final RecordDecoder decoder;
    private final int maxRecordBytes;

    public TopicSearch(RaftlogClient client, Topic topic, RecordDecoder decoder) {
        this(client, topic, decoder, PartitionScan.MAX_BATCH_BYTES);
    }

    /** @param maxRecordBytes larger records are {@linkplain Hit.Skipped skipped} */
    public TopicSearch(RaftlogClient client, Topic topic, RecordDecoder decoder, int maxRecordBytes) {
        this.decoder = decoder;
        this.client = client;
        this.topic = topic;
        this.maxRecordBytes = maxRecordBytes;
    }

    /**
     * Returns the next matches, at most {@code limit}. The page may have none although offsets remain.
     *
     * @param cursor that of the previous page of this query; empty for the first
     */
    public Page page(Query query, String cursor, int limit) {
        return search(query, query.order(), cursor, limit);
    }

    /**
     * Returns the newest matches that were written since the cursor, newest first. The page's cursor is at the end of
     * the partitions, so its {@code remaining} offsets are skipped.
     *
     * @param cursor that of the previous call; empty to begin with the newest records that exist
     */
    public Page tail(RecordFilter filter, List<Integer> partitions, String cursor, int limit) {
        Query query = new Query(filter, partitions, new LogPosition.Start(), new LogPosition.End(), Order.NEWEST_FIRST);
        return search(query, Order.OLDEST_FIRST, cursor, limit);
    }

    /** The readable offsets of a partition, from the log start offset to the last stable offset. */
    public OffsetRange offsets(int partition) {
        return bounds(List.of(partition), new LogPosition.Start(), new LogPosition.End())
                .get(0)
                .selected();
    }

    /** @param progress the direction in which the cursor moves; a tail reads against it */
    private Page search(Query query, Order progress, String cursorText, int limit) {
        Cursor cursor = cursorText.isEmpty() ? null : Cursor.parse(topic, cursorText);
        List<Bounds> bounds = bounds(query.partitions(), query.from(), query.to());
        List<Hit> hits = new ArrayList<>();
        List<OffsetRange> ranges = new ArrayList<>();
        for (Bounds each : bounds) {
            OffsetRange range = each.selected();
            if (cursor != null && progress == Order.NEWEST_FIRST) {
                range = range.within(0, cursor.offset(range.partition()));
            } else if (cursor != null) {
                range = new OffsetRange(range.partition(), cursor.offset(range.partition()), range.to());
                OffsetRange deleted = range.within(0, each.logStartOffset());
                if (!deleted.isEmpty()) {
                    hits.add(new Hit.Skipped(deleted, RecordBatch.NO_TIMESTAMP, "deleted since the last request"));
                }
            }
            ranges.add(range.within(each.logStartOffset(), Long.MAX_VALUE));
        }

        Budget budget = new Budget(BUDGET_BYTES, BUDGET_TIME, System::nanoTime);
        Search.Result result = new Search(
                        topic.name(),
                        this::read,
                        decoder,
                        query.filter(),
                        query.order(),
                        maxRecordBytes(query.filter()),
                        budget)
                .run(ranges, limit);
        hits.addAll(result.hits());
        return new Page(
                hits,
                (progress == query.order()
                                ? Cursor.before(topic, result.remaining(), progress)
                                : Cursor.before(topic, ranges, query.order()))
                        .toString(),
                size(ranges) - size(result.remaining()),
                size(result.remaining()),
                budget.scannedBytes(),
                bounds.stream()
                        .map(Bounds::uncommitted)
                        .filter(range -> !range.isEmpty())
                        .toList());
    }

    private int maxRecordBytes(RecordFilter filter) {
        return filter.isEmpty()
                ? maxRecordBytes
                : Math.min(maxRecordBytes, Math.min(MAX_FILTERED_BYTES, MAX_FILTER_STEPS / filter.cost()));
    }

    private static long size(List<OffsetRange> ranges) {
        return ranges.stream().mapToLong(OffsetRange::size).sum();
    }

    private List<Bounds> bounds(List<Integer> numbers, LogPosition from, LogPosition to) {
        numbers.forEach(partition -> ReadingRange.requirePartition(topic, partition));
        List<TopicPartition> partitions = IntStream.range(0, topic.partitions().size())
                .filter(partition -> numbers.isEmpty() || numbers.contains(partition))
                .mapToObj(partition -> new TopicPartition(topic.name(), partition))
                .toList();
        // The high watermarks are looked up first. Otherwise a write in between would look like an open transaction.
        List<Long> highWatermarks = join(Futures.all(partitions.stream()
                .map(each -> client.admin().copies().endOffset(new PartitionId(topic.id(), each.partition())))
                .toList()));
        try (Consumer<byte[], byte[]> consumer =
                client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            Map<TopicPartition, Long> froms =
                    from instanceof LogPosition.Start ? starts : ReadingRange.offsets(consumer, partitions, from);
            Map<TopicPartition, Long> tos =
                    to instanceof LogPosition.End ? ends : ReadingRange.offsets(consumer, partitions, to);
            List<Bounds> bounds = new ArrayList<>();
            for (TopicPartition each : partitions) {
                long end = offset(ends, each);
                bounds.add(new Bounds(
                        new OffsetRange(each.partition(), offset(froms, each), Math.min(end, offset(tos, each))),
                        offset(starts, each),
                        new OffsetRange(each.partition(), end, highWatermarks.get(bounds.size()))));
            }
            return bounds;
        }
    }

    private static long offset(Map<TopicPartition, Long> offsets, TopicPartition partition) {
        return Objects.requireNonNull(offsets.get(partition));
    }

    private ByteBuffer read(int partition, long offset, int maxBytes) {
        try {
            return join(client.admin().copies().read(new PartitionId(topic.id(), partition), offset, maxBytes));
        } catch (RaftlogException e) {
            if (e.code() != ErrorCode.OFFSET_OUT_OF_RANGE) {
                throw e;
            }
            // Retention has deleted the offset during this page. The next page begins at the new log start offset.
            return ByteBuffer.allocate(0);
        }
    }

    private static <T> T join(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw Futures.cause(e) instanceof RaftlogException refused ? refused : e;
        }
    }
}
