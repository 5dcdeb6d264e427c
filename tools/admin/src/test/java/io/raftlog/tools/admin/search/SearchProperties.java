package io.raftlog.tools.admin.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatchFilter;
import io.raftlog.record.RecordHeader;
import io.raftlog.tools.admin.schema.RecordDecoder;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class SearchProperties {
    private static final int MAX_BYTES = 16 << 20;
    private static final RecordFilter ALL = RecordFilter.parse("");

    @Property(tries = 500)
    void pagingShowsEachMatchOnceInOffsetOrder(@ForAll long seed, @ForAll Order order, @ForAll boolean filtered) {
        Random random = new Random(seed);
        MemoryLog log = MemoryLog.random(random, () -> random.nextInt(50) - 1);
        List<OffsetRange> ranges = log.ranges().stream()
                .map(range -> range.within(random.nextInt(20), range.to() - random.nextInt(20)))
                .toList();
        // The clock advances whenever it is read, so that time can run out anywhere.
        AtomicLong nanos = new AtomicLong();
        Supplier<Budget> budgets = () -> new Budget(
                1L << random.nextInt(16), Duration.ofNanos(1L << random.nextInt(10)), nanos::incrementAndGet);

        List<Hit> hits = pageThrough(
                log, ranges, filtered ? RecordFilter.parse("value=0") : ALL, order, 1 + random.nextInt(20), budgets);

        for (OffsetRange range : ranges) {
            assertThat(offsets(hits, range.partition()))
                    .isEqualTo(log.records(range.partition()).stream()
                            .filter(record -> range.contains(record.offset()))
                            .filter(record -> !filtered || utf8("0").equals(record.value()))
                            .map(Record::offset)
                            .sorted(direction(order))
                            .toList());
        }
    }

    @Property(tries = 200)
    void partitionsAreMergedByTimestamp(@ForAll long seed, @ForAll Order order, @ForAll boolean filtered) {
        Random random = new Random(seed);
        MemoryLog log = MemoryLog.random(random, new AtomicLong()::incrementAndGet);

        List<Hit> hits = pageThrough(
                log,
                log.ranges(),
                filtered ? RecordFilter.parse("value=0") : ALL,
                order,
                1 + random.nextInt(20),
                SearchProperties::ample);

        assertThat(hits.stream().map(Hit::timestamp).toList()).isSortedAccordingTo(direction(order));
    }

    @Property
    void aSearchEndsWithinOneRecordOfItsBytes(@ForAll Order order) {
        MemoryLog log = new MemoryLog(1);
        IntStream.range(0, 10).forEach(i -> log.append(0, batch(CompressionCodec.GZIP, 100, new byte[1_000], 0)));
        Budget budget = new Budget(50_000, Duration.ofSeconds(1), () -> 0);

        Search.Result result = new Search(
                        "t", log, RecordDecoder.NONE, RecordFilter.parse("absent"), order, MAX_BYTES, budget)
                .run(log.ranges(), 100);

        assertThat(result.remaining().get(0).size()).isEqualTo(950);
    }

    @Property
    void whatIsTooLargeIsReportedAndItsNeighborsAreShown(@ForAll Order order) {
        MemoryLog log = new MemoryLog(1);
        log.append(0, batch(CompressionCodec.NONE, 1, new byte[1], 0));
        log.append(0, batch(CompressionCodec.ZSTD, 17, new byte[1 << 20], 0));
        log.append(0, batch(CompressionCodec.NONE, 1, new byte[1], PartitionScan.MAX_HEADERS + 1));
        log.append(0, batch(CompressionCodec.ZSTD, 1, new byte[2 << 20], 0));
        log.append(0, batch(CompressionCodec.NONE, 1, new byte[1], PartitionScan.MAX_HEADERS));

        List<Hit> hits = pageThrough(log, log.ranges(), ALL, order, 100, SearchProperties::ample);

        assertThat(hits.stream()
                        .filter(Hit.Match.class::isInstance)
                        .map(hit -> hit.offsets().from()))
                .containsExactlyInAnyOrder(0L, 20L);
        assertThat(hits.stream().filter(Hit.Skipped.class::isInstance).map(Hit::offsets))
                .containsExactlyInAnyOrder(
                        new OffsetRange(0, 1, 18), new OffsetRange(0, 18, 19), new OffsetRange(0, 19, 20));
    }

    @Property
    void aBatchOfVeryManyRecordsIsScannedInParts(@ForAll Order order) {
        int count = PartitionScan.MAX_DECODED_RECORDS + 10;
        MemoryLog log = new MemoryLog(1);
        log.append(0, batch(CompressionCodec.NONE, count, new byte[0], 0));

        List<Hit> hits = pageThrough(
                log, log.ranges(), ALL, order, count, () -> new Budget(1L << 30, Duration.ofSeconds(1), () -> 0));

        assertThat(offsets(hits, 0))
                .isEqualTo(LongStream.range(0, count)
                        .boxed()
                        .sorted(direction(order))
                        .toList());
    }

    @Example
    void aPartitionThatReturnsNothingIsNotWaitedFor() {
        List<OffsetRange> ranges = List.of(new OffsetRange(0, 0, 10));
        Search.Log silent = (partition, offset, maxBytes) -> ByteBuffer.allocate(0);

        for (Order order : Order.values()) {
            assertThat(new Search("t", silent, RecordDecoder.NONE, ALL, order, MAX_BYTES, ample()).run(ranges, 10))
                    .isEqualTo(new Search.Result(List.of(), ranges));
        }
    }

    private static List<Hit> pageThrough(
            MemoryLog log,
            List<OffsetRange> ranges,
            RecordFilter filter,
            Order order,
            int limit,
            Supplier<Budget> budgets) {
        List<Hit> hits = new ArrayList<>();
        for (List<OffsetRange> left = ranges; size(left) > 0; ) {
            Search.Result page =
                    new Search("t", log, RecordDecoder.NONE, filter, order, 1 << 20, budgets.get()).run(left, limit);
            assertThat(size(page.remaining())).as("every page makes progress").isLessThan(size(left));
            assertThat(page.hits()).hasSizeLessThanOrEqualTo(limit);
            hits.addAll(page.hits());
            left = page.remaining();
        }
        return hits;
    }

    private static Budget ample() {
        return new Budget(MAX_BYTES, Duration.ofSeconds(1), () -> 0);
    }

    private static long size(List<OffsetRange> ranges) {
        return ranges.stream().mapToLong(OffsetRange::size).sum();
    }

    private static List<Long> offsets(List<Hit> hits, int partition) {
        return hits.stream()
                .map(Hit::offsets)
                .filter(offsets -> offsets.partition() == partition)
                .map(OffsetRange::from)
                .toList();
    }

    private static Comparator<Long> direction(Order order) {
        return order == Order.OLDEST_FIRST ? Comparator.naturalOrder() : Comparator.reverseOrder();
    }

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    private static RecordBatchBuilder batch(CompressionCodec codec, int count, byte[] value, int headers) {
        RecordBatchBuilder batch = new RecordBatchBuilder(codec, RecordBatch.MAX_UNCOMPRESSED_BYTES);
        for (int i = 0; i < count; i++) {
            batch.tryAppend(0, null, ByteBuffer.wrap(value), Collections.nCopies(headers, new RecordHeader("", null)));
        }
        return batch;
    }

    /** Partitions as a fetch shows them. */
    private static final class MemoryLog implements Search.Log {
        private final List<List<RecordBatch>> partitions = new ArrayList<>();
        private final long[] ends;

        MemoryLog(int count) {
            IntStream.range(0, count).forEach(partition -> partitions.add(new ArrayList<>()));
            ends = new long[count];
        }

        /** A log with compacted batches, gaps, and the empty batches that replace aborted records and markers. */
        static MemoryLog random(Random random, LongSupplier timestamps) {
            MemoryLog log = new MemoryLog(1 + random.nextInt(5));
            for (int batches = random.nextInt(80); batches > 0; batches--) {
                int partition = random.nextInt(log.ends.length);
                long base = log.ends[partition] += random.nextInt(8) == 0 ? random.nextInt(1_000) : 0;
                if (random.nextInt(5) == 0) {
                    log.add(partition, RecordBatch.of(EmptyBatch.spanning(base, base + 1 + random.nextInt(30), 0)));
                    continue;
                }
                var builder = new RecordBatchBuilder(
                        random.nextBoolean() ? CompressionCodec.NONE : CompressionCodec.GZIP, MAX_BYTES);
                for (int records = 1 + random.nextInt(15); records > 0; records--) {
                    builder.tryAppend(timestamps.getAsLong(), null, utf8("" + random.nextInt(6)), List.of());
                }
                RecordBatch batch = log.stamped(partition, builder);
                int keptEvery = 1 + random.nextInt(3);
                log.add(
                        partition,
                        RecordBatchFilter.filter(
                                        batch, (offset, key, hasValue) -> offset % keptEvery == 0, 0, MAX_BYTES)
                                .rewritten()
                                .orElse(batch));
            }
            return log;
        }

        void append(int partition, RecordBatchBuilder batch) {
            add(partition, stamped(partition, batch));
        }

        private RecordBatch stamped(int partition, RecordBatchBuilder batch) {
            return RecordBatch.of(batch.build(-1, (short) -1, -1).putLong(0, ends[partition]));
        }

        private void add(int partition, RecordBatch batch) {
            partitions.get(partition).add(batch);
            ends[partition] = batch.nextOffset();
        }

        List<OffsetRange> ranges() {
            return IntStream.range(0, ends.length)
                    .mapToObj(partition -> new OffsetRange(partition, 0, ends[partition]))
                    .toList();
        }

        List<Record> records(int partition) {
            List<Record> records = new ArrayList<>();
            partitions.get(partition).forEach(batch -> batch.records(MAX_BYTES).forEach(records::add));
            return records;
        }

        @Override
        public ByteBuffer read(int partition, long offset, int maxBytes) {
            ByteArrayOutputStream read = new ByteArrayOutputStream();
            for (RecordBatch batch : partitions.get(partition)) {
                if (batch.nextOffset() > offset) {
                    if (read.size() > 0 && read.size() + batch.sizeInBytes() > maxBytes) {
                        break;
                    }
                    byte[] bytes = new byte[batch.sizeInBytes()];
                    batch.buffer().get(bytes);
                    read.writeBytes(bytes);
                }
            }
            return ByteBuffer.wrap(read.toByteArray());
        }
    }
}
