package io.raftlog.tools.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Copies;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Copies between two logs in memory, in virtual time. The target takes a batch only at its end offset, as a node does. */
class PartitionMirrorProperties {
    private static final long DELETE_RETENTION_MS = 3_600_000;

    /** By the last offset of each span. */
    private final NavigableMap<Long, Span> source = new TreeMap<>();

    private final NavigableMap<Long, RecordBatch> target = new TreeMap<>();
    private final Queue<Runnable> responses = new ArrayDeque<>();
    private Random random = new Random(0);
    private double failureRate;
    private long nowMs = 1;
    private long syncedMs = 1;
    private boolean compacted;
    private long timestamps;

    @Property(tries = 200)
    void mirrorsThatRaceFailAndRestartCopyEachRecordOnce(@ForAll long seed) {
        reset(seed);
        failureRate = 0.2;
        List<PartitionMirror> mirrors = new ArrayList<>(List.of(newMirror(), newMirror()));
        for (int i = 0; i < 300; i++) {
            int which = random.nextInt(2);
            switch (random.nextInt(20)) {
                case 0 -> mirrors.set(which, newMirror());
                case 1 -> mirrors.get(which).fail("the source's leader has changed");
                case 2, 3, 4 -> writeAnything();
                default -> step(mirrors.get(which));
            }
        }
        failureRate = 0;

        for (PartitionMirror mirror : mirrors) {
            assertThat(settle(mirror)).isEqualTo(new PartitionMirror.Status(sourceEnd(), sourceEnd(), false, ""));
        }
        assertThat(onTarget()).isEqualTo(onSource());
    }

    @Property(tries = 200)
    void aSourceThatHasReusedOffsetsAddsNothingToTheTarget(@ForAll long seed) {
        reset(seed);
        writeRecords();
        Stream.generate(random::nextBoolean).takeWhile(more -> more).forEach(more -> writeAnything());
        PartitionMirror mirror = newMirror();
        settle(mirror);
        List<String> before = onTarget();

        List<Long> withRecords = source.keySet().stream()
                .filter(last -> source.get(last) instanceof Span.Records)
                .toList();
        source.tailMap(withRecords.get(random.nextInt(withRecords.size()))).clear();
        while (sourceEnd() <= targetEnd()) {
            writeAnything();
        }
        writeRecords();
        mirror.fail("the source's leader has changed");

        assertThat(settle(mirror).problem()).contains("stopped at offset", "different records");
        assertThat(onTarget()).isEqualTo(before);
    }

    @Example
    void aCompactedPartitionStopsAtAGapOnlyIfATombstoneMayHaveExpiredThere() {
        compacted = true;
        writeRecords();
        settle(newMirror());
        writeRecords();
        nowMs += 2 * DELETE_RETENTION_MS;
        assertThat(settle(newMirror()).stopped()).as("nothing was compacted").isFalse();

        long end = sourceEnd();
        writeRecords(end + 1);

        assertThat(settle(newMirror()).problem()).contains("stopped at offset " + end, "tombstone", "--accept-gap");
        syncedMs = nowMs;
        assertThat(settle(newMirror()).copied()).isEqualTo(sourceEnd());
    }

    private void reset(long seed) {
        random = new Random(seed);
        source.clear();
        target.clear();
        responses.clear();
    }

    private void writeAnything() {
        if (random.nextBoolean()) {
            writeRecords();
        } else {
            add(new Span.Gap(sourceEnd(), sourceEnd() + (random.nextInt(10) == 0 ? 3L << 31 : 1 + random.nextInt(3))));
        }
    }

    private void writeRecords() {
        writeRecords(sourceEnd());
    }

    /** The timestamp identifies a record. */
    private void writeRecords(long baseOffset) {
        var batch = new BatchRewriter(CompressionCodec.NONE, RecordBatch.NO_TIMESTAMP);
        for (int i = 0, count = 1 + random.nextInt(4); i < count; i++) {
            batch.add(baseOffset + i, ++timestamps, null, null, List.of());
        }
        batch.finish().forEach(this::add);
    }

    private void add(Span span) {
        source.put(span.nextOffset() - 1, span);
    }

    private long sourceEnd() {
        return source.isEmpty() ? 0 : source.lastKey() + 1;
    }

    private long targetEnd() {
        return target.isEmpty() ? 0 : target.lastKey() + 1;
    }

    private List<String> onSource() {
        return rows(source.values().stream()
                .flatMap(span -> span instanceof Span.Records records ? Stream.of(records.batch()) : Stream.empty()));
    }

    private List<String> onTarget() {
        return rows(target.values().stream());
    }

    private static List<String> rows(Stream<RecordBatch> batches) {
        return batches.flatMap(batch -> StreamSupport.stream(
                        batch.records(RecordBatch.MAX_BYTES).spliterator(), false))
                .map((Record record) -> record.offset() + ": " + record.timestamp())
                .toList();
    }

    private PartitionMirror.Status settle(PartitionMirror mirror) {
        for (int i = 0; i < 500; i++) {
            step(mirror);
        }
        return mirror.status();
    }

    private void step(PartitionMirror mirror) {
        nowMs += 100;
        mirror.tick(nowMs);
        mirror.position()
                .ifPresent(offset -> mirror.fetched(
                        offset,
                        source.tailMap(offset).values().stream()
                                .limit(random.nextInt(4))
                                .toList()));
        if (random.nextBoolean() && !responses.isEmpty()) {
            responses.remove().run();
        }
    }

    private PartitionMirror newMirror() {
        Copies node = (Copies) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Copies.class}, (proxy, method, arguments) -> {
                    CompletableFuture<?> result = switch (method.getName()) {
                        case "firstOffset" -> completedFuture(0L);
                        case "endOffset" -> completedFuture(targetEnd());
                        case "read" ->
                            completedFuture(Objects.requireNonNull(target.ceilingEntry((Long) arguments[1]))
                                    .getValue()
                                    .buffer());
                        case "append" -> append((List<?>) arguments[2]);
                        default -> throw new UnsupportedOperationException(method.getName());
                    };
                    return fails() ? failedFuture(new IOException("the response is lost")) : result;
                });
        return new PartitionMirror(
                new PartitionMirror.Context(
                        node,
                        responses::add,
                        () -> Instant.ofEpochMilli(nowMs),
                        new Semaphore(1),
                        Mirror.Options.DEFAULT,
                        warning -> {}),
                new TopicPartition("t", 0),
                new PartitionId(PartitionId.toTopicId(new UUID(1, 0)), 0),
                "cluster/topic",
                true,
                new PartitionMirror.Facts(0, syncedMs, 1, compacted, DELETE_RETENTION_MS));
    }

    private boolean fails() {
        return random.nextDouble() < failureRate;
    }

    private CompletableFuture<Void> append(List<?> batches) {
        for (Object bytes : batches) {
            RecordBatch batch = RecordBatch.of((ByteBuffer) bytes);
            if (batch.baseOffset() != targetEnd() || fails()) {
                return failedFuture(new IOException("refused"));
            }
            target.put(batch.nextOffset() - 1, batch);
        }
        return completedFuture(null);
    }
}
