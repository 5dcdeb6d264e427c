package io.raftlog.tools.mirror;

import static net.jqwik.api.GenerationMode.EXHAUSTIVE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Copies;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.mirror.PartitionMirror.Status;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.BeforeTry;
import org.jspecify.annotations.Nullable;

/** Copies between two logs in memory, in virtual time. Requests and responses of both sides may be late, in any order. */
class PartitionMirrorProperties {
    private static final long DELETE_RETENTION_MS = 3_600_000;
    private static final long FIRST_COPY_GRACE_MS = 60_000;
    private static final int MEBIBYTE = 1 << 20;

    /** What lets a mirror continue after the source has deleted records that it lacks. */
    enum Permission {
        NONE,
        ACCEPT_GAP,
        REPARTITION_TOPIC
    }

    /** How far a partition was when its mirror started, and whether it has been in sync since. */
    enum Stage {
        FIRST_COPY,
        FIRST_COPY_DONE,
        FIRST_COPY_RESUMED,
        RESUMED
    }

    /** The latest time at which a partition cannot have missed a tombstone. */
    enum Since {
        SYNC,
        CREATION,
        FIRST_COPY
    }

    /** What compaction has left of some offsets. */
    enum Remains {
        ALL,
        NO_BATCH,
        FEWER_RECORDS
    }

    /** What a source has at an offset. */
    enum Content {
        RECORD,
        MARKER,
        NOTHING
    }

    private SourceLog source;
    private TargetLog target;
    private SplittableRandom random;
    private double failureRate;
    private long nowMs;
    private long syncedMs;
    private long createdMs;
    private Permission permission;
    private boolean compacted;
    private boolean skipsInvalid;
    private boolean writable;

    /** The batches of each append. */
    private List<List<RecordBatch>> appends;

    @BeforeTry
    void reset() {
        source = new SourceLog();
        target = new TargetLog();
        random = new SplittableRandom(0);
        failureRate = 0;
        nowMs = 1;
        syncedMs = 1;
        createdMs = 1;
        permission = Permission.NONE;
        compacted = false;
        skipsInvalid = false;
        writable = true;
        appends = new ArrayList<>();
    }

    @Property(tries = 500)
    void mirrorsThatRaceFailAndRestartCopyEachRecordOnce(@ForAll long seed) {
        random = new SplittableRandom(seed);
        failureRate = 0.1;
        permission = oneIn(2) ? Permission.NONE : Permission.values()[random.nextInt(Permission.values().length)];
        compacted = oneIn(4);
        skipsInvalid = oneIn(2);
        boolean deletesUncopied = oneIn(3);
        Set<Long> invalid = new HashSet<>();
        List<Instance> mirrors = new ArrayList<>(List.of(new Instance(), new Instance()));
        for (int i = 0; i < 400; i++) {
            int which = random.nextInt(2);
            Instance mirror = mirrors.get(which);
            switch (random.nextInt(50)) {
                case 0 -> mirrors.set(which, new Instance());
                case 1 -> mirror.mirror.fail("the source's leader has changed");
                case 2, 3, 4, 5, 6 -> writeAnything();
                case 7 -> {
                    if (skipsInvalid || oneIn(10)) {
                        invalid.add(source.end());
                        writeInvalid(oneIn(2));
                    }
                }
                case 8 ->
                    source.deleteBefore(
                            Math.max(0, (deletesUncopied ? source.end() : target.end()) - random.nextInt(8)));
                case 9 -> {
                    if (compacted) {
                        source.compact(source.end() - random.nextInt(12));
                    }
                }
                case 10, 11 -> mirror.update();
                default -> mirror.step();
            }
            checkTarget(mirror);
        }
        failureRate = 0;
        mirrors.add(new Instance());

        for (Instance mirror : mirrors) {
            Status status = mirror.settle();
            checkTarget(mirror);
            if (!status.stopped()) {
                assertInSync(status);
            } else if (status.problem().contains("is invalid")) {
                assertThat(skipsInvalid).isFalse();
                assertThat(invalid).anyMatch(offset -> status.problem().contains("the batch with offsets " + offset));
            } else {
                assertThat(status.problem()).contains("the source has deleted");
                assertThat(permission == Permission.NONE && mirror.hasSeenGap)
                        .as("the target has lacked deleted records")
                        .isTrue();
            }
        }
    }

    /** What holds at any time, unless the source loses records. */
    private void checkTarget(Instance mirror) {
        NavigableMap<Long, Long> due = new TreeMap<>(source.written().headMap(target.end()));
        NavigableMap<Long, Long> kept = compacted ? source.records() : source.written();
        due.keySet()
                .removeIf(offset -> !target.appended().containsKey(offset)
                        && (!kept.containsKey(offset) || (permission != Permission.NONE && offset < source.start())));
        assertThat(target.appended()).as("the copied records").isEqualTo(due);
        assertThat(target.start()).as("the log start offset").isLessThanOrEqualTo(source.start());
        assertThat(mirror.mirror.status().copied()).isLessThanOrEqualTo(target.end());
    }

    private void assertInSync(Status status) {
        assertThat(status).isEqualTo(new Status(source.end(), source.end(), false, ""));
        assertThat(target.start()).as("the log start offset").isEqualTo(source.start());
        NavigableMap<Long, Long> records = target.records();
        if (compacted) {
            records.keySet().retainAll(source.records().keySet());
        }
        assertThat(records).as("the records of a copy in sync").isEqualTo(source.records());
    }

    @Property(generation = EXHAUSTIVE)
    void aFetchForAnotherPositionIsIgnoredAtEachStepAfterAFailure(@ForAll @IntRange(max = 8) int steps) {
        source.write(3);
        var mirror = new Instance();
        mirror.settle();
        source.write(3);
        source.write(3);
        List<Span> late = source.fetch(6, 1);
        mirror.mirror.fail("the source's leader has changed");
        nowMs += 1_000;
        for (int i = 0; i < steps; i++) {
            mirror.exchange(i >= 4);
        }

        mirror.mirror.fetched(6, late);

        assertInSync(mirror.settle());
    }

    @Property(tries = 500)
    void aTargetThatDiffersFromItsSourceKeepsAllItHasAndGetsNothing(@ForAll long seed) {
        random = new SplittableRandom(seed);
        permission = oneIn(2) ? Permission.NONE : Permission.ACCEPT_GAP;
        while (!oneIn(4)) {
            writeAnything();
        }
        source.write(1 + random.nextInt(20));
        source.writeGap(1 + random.nextInt(3));
        var running = new Instance();
        running.settle();
        Map<Long, Long> before = target.records();
        long end = target.end();
        List<Long> offsets = List.copyOf(before.keySet());

        source.truncate(offsets.get(random.nextInt(offsets.size())));
        while (source.end() <= end) {
            writeAnything();
        }
        source.write(1);
        source.deleteBefore(oneIn(3) ? 0 : offsets.get(random.nextInt(offsets.size())));
        running.mirror.fail("the source's leader has changed");
        Instance mirror = oneIn(2) ? running : new Instance();
        mirror.update();
        failureRate = 0.1;
        for (int i = 0; i < 50; i++) {
            mirror.step();
        }
        failureRate = 0;
        Status status = mirror.settle();

        assertThat(target.start())
                .as("the log start offset of a copy that differs")
                .isZero();
        assertThat(target.end()).isEqualTo(end);
        assertThat(status.stopped()).isTrue();
        assertThat(status.problem()).contains("stopped at offset", "different records", "--adopt");
        assertThat(status.copied()).as("the offset up to which it matches").isEqualTo(mirror == running ? end : -1);
    }

    @Property(generation = EXHAUSTIVE)
    void onlyCompactionExplainsARecordThatOneSideLacks(
            @ForAll Content copied, @ForAll Content now, @ForAll boolean isCompacted) {
        compacted = isCompacted;
        source.write(1);
        source.writeGap(1);
        writeAndAddMarker(copied);
        new Instance().settle();
        source.truncate(2);
        writeAndAddMarker(now);

        Status status = new Instance().settle();

        // Each record is unique. On the target, a marker and a compacted record are the same gap.
        boolean differs = copied == Content.RECORD
                ? now != Content.NOTHING || !isCompacted
                : now == Content.RECORD && !isCompacted;
        assertThat(status.stopped()).isEqualTo(differs);
    }

    private void writeAndAddMarker(Content content) {
        long offset = source.end();
        if (content == Content.MARKER) {
            source.writeGap(1);
        } else {
            source.write(1);
        }
        source.writeGap(1);
        if (content == Content.NOTHING) {
            source.compact(offset);
        }
    }

    @Example
    void aDifferenceIsNotForgottenWhenTheSourceDeletesIt() {
        permission = Permission.ACCEPT_GAP;
        source.write(3);
        new Instance().settle();
        source.truncate(0);
        source.write(6);
        var mirror = new Instance();
        mirror.exchange(false);
        mirror.exchange(false);
        mirror.mirror.fetched(0, source.fetch(0, 1));

        source.deleteBefore(5);

        assertThat(mirror.settle().problem()).contains("different records");
        assertThat(target.records()).containsOnlyKeys(0L, 1L, 2L);
        assertThat(target.end()).isEqualTo(3);
    }

    @Property(generation = EXHAUSTIVE)
    void theSourceMayDeleteAnyPartOfTheTailWhileNoMirrorRuns(@ForAll @IntRange(max = 3) int logStart) {
        source.write(3);
        new Instance().settle();
        source.write(3);

        source.deleteBefore(logStart);

        assertInSync(new Instance().settle());
    }

    @Example
    void recordsThatAreDeletedAfterTheirFetchAreNoGap() {
        var mirror = new Instance();
        mirror.settle();
        source.write(3);
        mirror.mirror.fetched(0, source.fetch(0, 1));

        source.deleteBefore(2);

        assertInSync(mirror.settle());
        assertThat(mirror.warnings).isEmpty();
    }

    @Property(generation = EXHAUSTIVE)
    void deletedRecordsArePassedOnlyWithPermissionOrInTheFirstCopy(
            @ForAll Permission given,
            @ForAll Stage stage,
            @ForAll @IntRange(min = 2, max = 4) int logStart,
            @ForAll boolean whileRunning) {
        permission = given;
        syncedMs = stage == Stage.RESUMED ? 1 : 0;
        source.write(3);
        var mirror = new Instance();
        mirror.settle();
        syncedMs = stage == Stage.FIRST_COPY_DONE ? 1 : syncedMs;
        boolean resumes = stage == Stage.RESUMED || stage == Stage.FIRST_COPY_RESUMED;
        if (resumes) {
            mirror = new Instance();
        }
        if (whileRunning) {
            mirror.settle();
        } else {
            mirror.mirror.fail("the source's leader has changed");
        }

        source.write(3);
        source.deleteBefore(logStart);
        Status status = mirror.settle();

        if (logStart > 3 && given == Permission.NONE && stage != Stage.FIRST_COPY) {
            assertThat(status.stopped()).as("stopped before deleted records").isTrue();
            assertThat(status.problem()).contains("stopped at offset 3", "offsets 3 to 3", "--accept-gap");
            assertThat(target.records()).as("what a stopped copy keeps").containsOnlyKeys(0L, 1L, 2L);
            assertThat(target.end()).isEqualTo(3);
        } else {
            assertInSync(status);
        }
        assertThat(mirror.warnings).hasSize(logStart > 3 ? 1 : 0).allMatch(line -> line.contains("offsets 3 to 3"));
    }

    @Example
    void aFirstCopyBeginsAtTheLogStartOffsetWithoutAWarning() {
        syncedMs = 0;
        source.writeGap(1L << 40);
        source.write(3);
        source.deleteBefore(source.end() - 2);
        var mirror = new Instance();

        assertInSync(mirror.settle());
        assertThat(mirror.warnings).isEmpty();
        assertThat(appends).as("each 2³¹ offsets take a segment").allMatch(batches -> batches.size() <= 34);
    }

    @Example
    void aMirrorDoesNotStopAtDeletedRecordsThatAnotherHasCopied() {
        source.write(3);
        var paused = new Instance();
        paused.settle();
        source.write(3);
        new Instance().settle();
        source.deleteBefore(5);

        assertInSync(paused.settle());
    }

    @Property(generation = EXHAUSTIVE)
    void aCompactedPartitionStopsAtAGapOnlyIfATombstoneMayHaveExpiredThere(
            @ForAll Since since,
            @ForAll Remains remains,
            @ForAll boolean late,
            @ForAll boolean isCompacted,
            @ForAll boolean accepts) {
        compacted = isCompacted;
        permission = accepts ? Permission.ACCEPT_GAP : Permission.NONE;
        nowMs = 1_000_000;
        syncedMs = since == Since.SYNC ? nowMs : 0;
        createdMs = since == Since.CREATION ? nowMs : 1;
        source.write(3);
        var first = new Instance();
        first.run();
        Instance mirror = since == Since.FIRST_COPY ? first : new Instance();
        nowMs += DELETE_RETENTION_MS + (since == Since.FIRST_COPY ? FIRST_COPY_GRACE_MS : 0) + (late ? 1 : 0);

        for (int i = 0; i < 2; i++) {
            long offset = source.end();
            if (remains == Remains.FEWER_RECORDS) {
                source.add(
                        Span.of(RecordBatch.of(EmptyBatch.spanning(offset, offset + 1, RecordBatch.NO_LEADER_EPOCH))));
            } else {
                source.write(1);
            }
            source.write(2);
            if (remains == Remains.NO_BATCH) {
                source.compact(offset);
            }
        }
        Status status = mirror.run();

        boolean isInDoubt = isCompacted && late && remains != Remains.ALL;
        if (isInDoubt && !accepts) {
            assertThat(status.problem()).contains("stopped at offset 3", "tombstone", "--accept-gap");
            assertThat(target.end()).isEqualTo(3);
        } else {
            assertInSync(status);
        }
        assertThat(mirror.warnings).hasSize(isInDoubt ? 1 : 0).allMatch(line -> line.contains("tombstone"));
    }

    @Property(generation = EXHAUSTIVE)
    void anInvalidBatchStopsThePartitionOrIsSkippedWithAWarning(
            @ForAll boolean damaged, @ForAll boolean skips, @ForAll @IntRange(max = 2) int code) {
        target.codeOfInvalid = List.of(ErrorCode.CORRUPT_BATCH, ErrorCode.INVALID_RECORD, ErrorCode.RECORD_TOO_LARGE)
                .get(code);
        skipsInvalid = skips;
        source.write(3);
        writeInvalid(damaged);
        writeInvalid(damaged);
        source.write(3);
        var mirror = new Instance();

        Status status = mirror.settle();

        assertThat(mirror.warnings)
                .hasSize(skips ? 2 : 1)
                .first()
                .asString()
                .contains("the batch with offsets 3 to", "is invalid");
        if (skips) {
            assertInSync(status);
        } else {
            assertThat(status.problem()).contains("stopped at offset 3", "--skip-invalid-batches");
            assertThat(status.copied()).isEqualTo(target.end()).isEqualTo(3);
        }
    }

    @Example
    void aSkippedBatchAtTheEndIsNoDifference() {
        skipsInvalid = true;
        source.write(3);
        source.writeDamaged();
        new Instance().settle();

        assertInSync(new Instance().settle());
    }

    @Property(generation = EXHAUSTIVE)
    void aTopicThatIsNoMirrorIsOnlyChecked(@ForAll boolean lacksRecords) {
        source.write(3);
        new Instance().settle();
        appends.clear();
        writable = false;
        source.deleteBefore(1);
        if (lacksRecords) {
            source.write(1);
        }

        Status status = new Instance().settle();

        assertThat(appends).isEmpty();
        assertThat(status.copied()).isEqualTo(3);
        assertThat(status.stopped()).isEqualTo(lacksRecords);
    }

    @Example
    void aStoppedPartitionStaysStopped() {
        source.write(3);
        var mirror = new Instance();
        mirror.exchange(false);
        mirror.exchange(false);
        mirror.exchange(true);
        mirror.mirror.tick(nowMs);

        mirror.mirror.stop("stopped: the log cannot be read");
        mirror.mirror.stop("stopped: again");
        mirror.mirror.fail("the source's leader has changed");
        source.write(3);

        assertThat(mirror.settle())
                .returns(true, Status::stopped)
                .returns("stopped: the log cannot be read", Status::problem);
        assertThat(mirror.warnings).containsExactly("t/0 stopped: the log cannot be read");
        assertThat(mirror.mirror.position()).isEmpty();
        assertThat(target.end()).isEqualTo(3);
    }

    @Example
    void theBackoffDoublesUpToASecond() {
        var mirror = new Instance();
        failureRate = 1;
        List<Long> attempts = new ArrayList<>();

        for (nowMs = 0; nowMs < 4_000; nowMs += 25) {
            mirror.mirror.tick(nowMs);
            if (!mirror.pending.isEmpty()) {
                attempts.add(nowMs);
            }
            mirror.respond();
        }

        assertThat(attempts).containsExactly(0L, 25L, 75L, 175L, 375L, 775L, 1_575L, 2_575L, 3_575L);
        assertThat(mirror.mirror.status().problem()).isEqualTo("is delayed: the response is lost");
    }

    @Example
    void requestsAndTheBufferAreBounded() {
        var mirror = new Instance();
        mirror.settle();
        for (int i = 0; i < 600; i++) {
            source.write(1);
            source.writeGap(1);
        }
        for (int i = 0; i < 4; i++) {
            source.write(1, MEBIBYTE / 3);
        }
        source.write(1, 2 * MEBIBYTE);

        mirror.mirror.fetched(0, source.fetch(0, Integer.MAX_VALUE));

        assertThat(mirror.mirror.position())
                .as("the position while the buffer is full")
                .isEmpty();
        long buffered = mirror.mirror.bufferedBytes();
        mirror.mirror.tick(nowMs);
        assertThat(mirror.mirror.bufferedBytes()).as("with the bytes in flight").isGreaterThanOrEqualTo(buffered);
        assertInSync(mirror.settle());
        assertThat(appends)
                .allMatch(batches -> batches.size() <= 1_000)
                .allMatch(batches -> batches.size() == 1 || bytesOf(batches) <= MEBIBYTE);
        assertThat(mirror.copiedBytes)
                .isEqualTo(appends.stream().mapToLong(this::bytesOf).sum());
    }

    private long bytesOf(List<RecordBatch> batches) {
        return batches.stream().mapToLong(RecordBatch::sizeInBytes).sum();
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    private void writeAnything() {
        if (oneIn(3)) {
            source.writeGap(oneIn(10) ? 3L << 31 : 1 + random.nextInt(3));
        } else {
            source.write(1 + random.nextInt(4));
        }
    }

    private void writeInvalid(boolean damaged) {
        if (damaged) {
            source.writeDamaged();
        } else {
            source.writeInvalid();
        }
    }

    /** A {@link PartitionMirror} with its share of the network. */
    private final class Instance implements Mirror.Listener {
        final List<String> warnings = new ArrayList<>();

        /** The requests and responses that are on their way. */
        final List<Runnable> pending = new ArrayList<>();

        final PartitionMirror mirror;
        long copiedBytes;

        /** Whether it was ever told of a log start offset beyond the target's end. */
        boolean hasSeenGap;

        Instance() {
            var node = (Copies) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Copies.class},
                    (proxy, method, arguments) -> send(method.getName(), arguments));
            var options = new Mirror.Options(
                    TopicSelection.ALL,
                    Map.of(),
                    0,
                    Map.of(),
                    Mirror.Existing.REFUSE,
                    0,
                    permission == Permission.ACCEPT_GAP,
                    skipsInvalid,
                    false);
            mirror = new PartitionMirror(
                    new PartitionMirror.Context(
                            node, pending::add, () -> Instant.ofEpochMilli(nowMs), new Semaphore(1), options, this),
                    new TopicPartition(permission == Permission.REPARTITION_TOPIC ? "t-repartition" : "t", 0),
                    new PartitionId(PartitionId.toTopicId(new UUID(1, 0)), 0),
                    "cluster/topic",
                    writable,
                    facts());
        }

        @Override
        public void warn(String line) {
            warnings.add(line);
        }

        @Override
        public void onCopied(long bytes) {
            copiedBytes += bytes;
        }

        private PartitionMirror.Facts facts() {
            hasSeenGap |= source.start() > target.end();
            return new PartitionMirror.Facts(
                    source.start(), syncedMs, createdMs, compacted, DELETE_RETENTION_MS, Long.MAX_VALUE);
        }

        void update() {
            mirror.update(facts());
        }

        /** Does any one thing that may happen next. */
        void step() {
            nowMs += 100;
            mirror.tick(nowMs);
            if (oneIn(2)) {
                fetch(random.nextInt(4));
            }
            for (int i = random.nextInt(4); i > 0 && !pending.isEmpty(); i--) {
                pending.remove(random.nextInt(pending.size())).run();
            }
        }

        private void fetch(int maxSpans) {
            mirror.position().ifPresent(offset -> {
                List<Span> spans = source.fetch(offset, maxSpans);
                pending.add(
                        offset < source.start()
                                ? () -> mirror.fail("the source responds with OFFSET_OUT_OF_RANGE")
                                : () -> mirror.fetched(offset, spans));
            });
        }

        void respond() {
            while (!pending.isEmpty()) {
                pending.remove(0).run();
            }
        }

        /** Sends the request that is due, and perhaps a fetch, and delivers their responses. */
        void exchange(boolean fetches) {
            mirror.tick(nowMs);
            if (fetches) {
                fetch(3);
            }
            respond();
        }

        /** Copies without any delay, so that no time passes. */
        Status run() {
            for (int i = 0; i < 30; i++) {
                exchange(true);
            }
            return mirror.status();
        }

        /** Copies for longer than a failure is remembered. */
        Status settle() {
            update();
            for (int i = 0; i < 8; i++) {
                run();
                nowMs += 2_000;
            }
            assertThat(mirror.bufferedBytes()).as("the buffered bytes at rest").isZero();
            return mirror.status();
        }

        private CompletableFuture<?> send(String method, Object[] arguments) {
            var response = new CompletableFuture<@Nullable Object>();
            pending.add(() -> {
                boolean fails = random.nextDouble() < failureRate;
                try {
                    Object result = switch (method) {
                        case "firstOffset" -> target.start();
                        case "endOffset" -> target.end();
                        case "read" -> target.read((Long) arguments[1]);
                        case "append" -> append((List<?>) arguments[2], (Long) arguments[3], fails);
                        default -> throw new UnsupportedOperationException(method);
                    };
                    if (fails) {
                        response.completeExceptionally(new IOException("the response is lost"));
                    } else {
                        response.complete(result);
                    }
                } catch (RefusedException e) {
                    response.completeExceptionally(e);
                }
            });
            return response;
        }

        /** An append that fails may have taken effect in part. */
        private @Nullable Void append(List<?> batches, long logStartOffset, boolean fails) {
            appends.add(batches.stream()
                    .map(bytes -> RecordBatch.of((ByteBuffer) bytes))
                    .toList());
            if (fails && oneIn(2)) {
                target.append(batches.subList(0, random.nextInt(batches.size() + 1)), 0);
            } else {
                target.append(batches, logStartOffset);
            }
            return null;
        }
    }
}
