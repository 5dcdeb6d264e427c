package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.RetentionPolicy;
import io.raftlog.log.SegmentInfo;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.remote.Bucket;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogMaintainerTest {
    private static final long TERM = 3;
    private static final long SECOND = 1_000;
    private static final long PRODUCER = 7;
    private static final Optional<CompactionPolicy> COMPACTED =
            Optional.of(new CompactionPolicy(0, 0, Long.MAX_VALUE, 0.5));

    @TempDir
    Path directory;

    private final HeldRaftGroup group = new HeldRaftGroup();
    private final LogCleaner cleaner = new LogCleaner(100_000, bytes -> true);
    private PartitionLog log;
    private PartitionStateMachine machine;
    private LogMaintainer maintainer;
    /** The first offset that the Raft log still references. */
    private long replicatedFrom = Long.MAX_VALUE;

    private long index;
    private long advancedTo = -1;

    @BeforeEach
    void lead() throws IOException {
        var id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        OpenFiles files = OpenFiles.open(directory, new LogSettings(1 << 20, 4096), new LocalDisk());
        log = files.log();
        machine = new PartitionStateMachine(
                id,
                files,
                new PartitionLeader.Limits(1 << 20, ProducerThrottle.NONE, ProposalRounds.NONE),
                Runnable::run,
                null,
                Bucket.NONE);
        machine.opened(group);
        machine.leaderReady(TERM);
        maintainer = new LogMaintainer(id, machine, this::advance, () -> replicatedFrom);
    }

    @AfterEach
    void close() {
        machine.closed();
    }

    @Test
    void segmentsBelowTheLogStartAreDeletedOnceTheRaftLogIsPurged() throws IOException {
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        append("a", 1_000);
        log.roll();
        append("b", 5_000);
        replicatedFrom = 0;

        maintainer.applyRetention(5_500);

        assertThat(advancedTo).isEqualTo(1);
        assertThat(machine.logStartOffset()).isEqualTo(1);
        assertThat(log.startOffset()).isZero();
        replicatedFrom = 2;
        maintainer.applyRetention(5_500);
        assertThat(log.startOffset()).isEqualTo(1);
    }

    @Test
    void retentionProposesOnceWhileItsProposalIsInFlight() throws IOException {
        List<CompletableFuture<AppendResult>> proposals = new ArrayList<>();
        maintainer = new LogMaintainer(
                new PartitionId(new UUID(1, 0), 0),
                machine,
                offset -> {
                    proposals.add(new CompletableFuture<>());
                    return proposals.get(proposals.size() - 1);
                },
                () -> 0);
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        append("a", 1_000);
        log.roll();

        maintainer.applyRetention(9_000);
        maintainer.applyRetention(9_000);
        assertThat(proposals).hasSize(1);

        proposals.get(0).cancel(false);
        maintainer.applyRetention(9_000);
        assertThat(proposals).hasSize(2);
    }

    @Test
    void requestsForCompactionProposeOnceWhileTheProposalIsInFlight() throws IOException {
        List<CompletableFuture<AppendResult>> proposals = new ArrayList<>();
        maintainer = new LogMaintainer(
                new PartitionId(new UUID(1, 0), 0),
                machine,
                offset -> {
                    proposals.add(new CompletableFuture<>());
                    return proposals.get(proposals.size() - 1);
                },
                () -> 0);

        maintainer.compactWithoutDelay();
        maintainer.compactWithoutDelay();
        assertThat(proposals).hasSize(1);

        proposals.get(0).complete(new AppendResult.Appended(0, false, 0));
        maintainer.compactWithoutDelay();
        assertThat(proposals).hasSize(2);
    }

    @Test
    void producerExpirationProposesOnceWhileItsProposalIsInFlight() {
        Duration idleTime = Duration.ofNanos(80);
        leader().append(List.of(batch("a", 1_000).build(PRODUCER, (short) 0, 0)), "");
        commit();

        LongStream.of(0, 100, 200, 300).forEach(now -> maintainer.expireProducers(now, idleTime, 0));
        assertThat(group.held).hasSize(1);

        group.failNext(new TimeoutException());
        maintainer.expireProducers(400, idleTime, 0);
        assertThat(group.held).hasSize(1);
    }

    @Test
    void producersExpireEarlyAsSoonAsMemoryIsScarce() {
        Duration day = Duration.ofDays(1);
        long later = ProducerExpiration.RETRY_WINDOW.toNanos();
        leader().append(List.of(batch("a", 1_000).build(PRODUCER, (short) 0, 0)), "");
        commit();
        maintainer.expireProducers(0, day, 0);

        maintainer.expireProducers(later, day, 0);
        assertThat(group.held).isEmpty();

        maintainer.expireProducers(later, day, 1);
        assertThat(group.held).hasSize(1);
    }

    @Test
    void smallSegmentsAreRolledByAgeOnlyUpToTheLimit() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, 1, Optional.empty(), Optional.empty()));
        maintainer.setSegmentLimit(4);

        for (int i = 0; i < 6; i++) {
            append("a", 1_000);
            maintainer.applyRetention(9_000);
        }
        assertThat(log.segmentCount()).isEqualTo(4);

        maintainer.setSegmentLimit(5);
        maintainer.applyRetention(9_000);
        assertThat(log.segmentCount()).isEqualTo(5);
    }

    @Test
    void atTheLimitSegmentsGrowWithTheLog() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, 1, Optional.empty(), Optional.empty()));
        String key = "k".repeat(1 << 17);

        while (log.sizeBytes() < 64 << 20) {
            maintainer.setSegmentLimit(4);
            append(key, 1_000);
            maintainer.applyRetention(9_000);
        }
        assertThat(log.segmentCount()).isLessThan(55);
        assertThat(log.settings().segmentBytes()).isBetween(3 << 20, 4 << 20);

        maintainer.setSegmentLimit(100);
        assertThat(log.settings().segmentBytes()).isEqualTo(1 << 20);
    }

    @Test
    void aFollowerOnlyDeletesSegmentsBelowTheLogStart() throws IOException {
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        append("a", 1_000);
        log.roll();
        append("b", 1_000);
        machine.leaderLost();

        maintainer.applyRetention(9_000);
        assertThat(advancedTo).isEqualTo(-1);
        apply(new AdvanceLogStart(TERM, 1));
        maintainer.applyRetention(9_000);

        assertThat(log.startOffset()).isEqualTo(1);
    }

    /**
     * The entry that advanced the log start offset comes after the checkpoint, so the reopened files still have the old
     * log start offset.
     */
    @Test
    void aCrashAfterDeletingSegmentsLosesNothing() throws IOException {
        append("a", 1_000);
        log.roll();
        append("b", 1_000);
        log.flush();
        machine.checkpoint().orElseThrow().write();
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        apply(new AdvanceLogStart(TERM, 1));
        maintainer.applyRetention(1_000);
        assertThat(log.startOffset()).isEqualTo(1);

        PartitionLog after = OpenFiles.open(directory, new LogSettings(1 << 20, 4096), new LocalDisk())
                .log();

        assertThat(after.startOffset()).isEqualTo(1);
        after.close();
    }

    @Test
    void allSegmentsAreDeletedWhenAllHaveExpired() throws IOException {
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        append("a", 1_000);
        append("b", 1_000);

        maintainer.applyRetention(9_000);

        assertThat(machine.logStartOffset()).isEqualTo(2);
        assertThat(log.startOffset()).isEqualTo(2);
        assertThat(log.sizeBytes()).isZero();
        append("c", 9_000);
        assertThat(log.endOffset()).isEqualTo(3);
    }

    @Test
    void aSegmentIsSealedWhenItsFirstRecordIsOld() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, SECOND, Optional.empty(), Optional.empty()));
        append("a", 1_000);

        maintainer.applyRetention(2_000);
        assertThat(log.segments()).hasSize(1);
        maintainer.applyRetention(2_001);

        assertThat(log.segments()).extracting(SegmentInfo::active).containsExactly(false, true);
    }

    @Test
    void newSegmentsHaveTheConfiguredSize() throws IOException {
        append("a", 1_000);
        maintainer.setPolicy(new LogPolicy(10, SECOND, Optional.empty(), Optional.empty()));
        append("b", 1_000);
        append("c", 1_000);

        assertThat(log.segments()).hasSize(3);
    }

    @Test
    void withoutAPolicyNothingIsDeletedOrCompacted() throws IOException {
        append("a", 1_000);

        maintainer.applyRetention(Long.MAX_VALUE);

        assertThat(advancedTo).isEqualTo(-1);
        assertThat(maintainer.compactionWork(Long.MAX_VALUE)).isEmpty();
    }

    @Test
    void compactionStaysBelowWhatTheRaftLogMayRead() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.empty(), COMPACTED));
        append("a", 1_000);
        append("a", 1_000);
        log.roll();
        append("a", 1_000);
        log.roll();
        replicatedFrom = 2;

        CompactionPolicy.Work work = maintainer.compactionWork(2_000).orElseThrow();
        maintainer.compact(cleaner, work, 2_000);

        assertThat(work.endOffset()).isEqualTo(2);
        assertThat(maintainer.compactionWork(2_000)).isEmpty();
        assertThat(log.readExactly(2, 10).remaining()).isEqualTo(10);
        assertThat(maintainer.compactionStatus(2_000).firstDirtyOffset()).isEqualTo(2);
        assertThat(maintainer.compactionStatus(2_000).touchableOffset()).isEqualTo(2);
    }

    @Test
    void requestedCompactionIsDueAtOnceUntilItIsDone() throws IOException {
        maintainer.setPolicy(new LogPolicy(
                1 << 20,
                Long.MAX_VALUE,
                Optional.empty(),
                Optional.of(new CompactionPolicy(0, 60_000, Long.MAX_VALUE, 1))));
        append("a", 1_000);
        append("a", 1_000);
        assertThat(maintainer.compactionWork(2_000)).isEmpty();

        maintainer.compactWithoutDelay();
        assertThat(maintainer.compactionStatus(2_000).requested()).isTrue();
        assertThat(maintainer.compactionStatus(2_000).working()).isTrue();
        replicatedFrom = 0;
        assertThat(maintainer.compactionStatus(2_000).working()).isFalse();
        replicatedFrom = Long.MAX_VALUE;
        CompactionPolicy.Work work = maintainer.compactionWork(2_000).orElseThrow();
        assertThat(work.due()).isTrue();
        assertThat(maintainer.compact(cleaner, work, 2_000).removedRecords()).isEqualTo(1);

        assertThat(maintainer.compactionStatus(2_000).requested()).isFalse();
        assertThat(maintainer.compactionWork(2_000)).isEmpty();
    }

    @Test
    void requestsForCompactionKeepToTheSegmentLimitAndFinishLater() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.empty(), COMPACTED));
        maintainer.setSegmentLimit(4);
        appendInTransaction("a");

        for (int i = 0; i < 10; i++) {
            append("b", 1_000);
            maintainer.compactWithoutDelay();
            maintainer.applyRetention(2_000);
        }
        assertThat(log.segmentCount()).isEqualTo(4);

        abort();
        compact();
        maintainer.applyRetention(2_000);
        compact();
        assertThat(maintainer.compactionStatus(2_000).requested()).isFalse();
    }

    @Test
    void aRequestForCompactionFinishesInALogWhoseFullSegmentsExceedTheLimit() throws IOException {
        maintainer.setPolicy(new LogPolicy(100, Long.MAX_VALUE, Optional.empty(), COMPACTED));
        maintainer.setSegmentLimit(3);
        for (String key : List.of("a", "b", "c", "d", "e")) {
            log.roll();
            append(key, 1_000);
        }

        maintainer.compactWithoutDelay();
        compact();
        assertThat(log.segmentCount()).isGreaterThan(3);
        maintainer.applyRetention(2_000);
        compact();

        assertThat(maintainer.compactionStatus(2_000).requested()).isFalse();
    }

    @Test
    void segmentsThatRequestsRollAtTheLimitDoNotAccumulate() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.empty(), COMPACTED));
        maintainer.setSegmentLimit(3);

        for (int i = 0; i < 10; i++) {
            append("key" + i, 1_000);
            maintainer.compactWithoutDelay();
            compact();
        }

        assertThat(log.segmentCount()).isLessThanOrEqualTo(3);
    }

    @Test
    void aCompactedLogAtTheLimitIsStillRolledByAge() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, 1, Optional.empty(), COMPACTED));
        maintainer.setSegmentLimit(3);
        for (int i = 0; i < 12; i++) {
            append(i + "k".repeat(1 << 17), 1_000);
        }
        log.roll();
        compact();
        append("small", 1_000);
        assertThat(maintainer.isBelowSegmentLimit()).isFalse();
        int before = log.segmentCount();

        maintainer.applyRetention(9_000);

        assertThat(log.segmentCount()).isEqualTo(before + 1);
    }

    @Test
    void retentionStopsAtAnOpenTransaction() throws IOException {
        maintainer.setPolicy(withRetention(new RetentionPolicy(SECOND, -1)));
        append("a", 1_000);
        log.roll();
        appendInTransaction("b");

        maintainer.applyRetention(9_000);
        assertThat(machine.logStartOffset()).isEqualTo(1);
        abort();
        maintainer.applyRetention(9_000);

        assertThat(machine.logStartOffset()).isEqualTo(3);
    }

    @Test
    void recordsOfAnOpenTransactionReplaceNoCommittedOnes() throws IOException {
        maintainer.setPolicy(new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.empty(), COMPACTED));
        append("a", 1_000);
        log.roll();
        appendInTransaction("a");
        log.roll();

        replicatedFrom = 1;
        assertThat(maintainer.releaseForCompaction(2_000))
                .as("compaction waits for the Raft log, not for the transaction")
                .isFalse();
        replicatedFrom = Long.MAX_VALUE;
        compact();
        abort();
        log.roll();
        compact();

        assertThat(Batches.read(log.find(0, 3, 1 << 20))).containsExactly("0=a");
    }

    private void compact() throws IOException {
        CompactionPolicy.Work work = maintainer.compactionWork(2_000).orElseThrow();
        maintainer.compact(cleaner, work, 2_000);
    }

    private static LogPolicy withRetention(RetentionPolicy retention) {
        return new LogPolicy(1 << 20, Long.MAX_VALUE, Optional.of(retention), Optional.empty());
    }

    private CompletableFuture<AppendResult> advance(long offset) {
        advancedTo = offset;
        apply(new AdvanceLogStart(TERM, offset));
        return CompletableFuture.completedFuture(new AppendResult.Appended(offset, false, offset));
    }

    private void append(String key, long timestamp) {
        leader().append(List.of(batch(key, timestamp).build(-1, (short) -1, -1)), "");
        commit();
    }

    private void appendInTransaction(String key) {
        leader().append(batch(key, 1_000).build(PRODUCER, (short) 0, 0, true), 1, "");
        commit();
    }

    private void abort() {
        leader().end(new TransactionEnd(PRODUCER, (short) 0, 1, false, 1_000, ""));
        commit();
    }

    private PartitionLeader leader() {
        return Objects.requireNonNull(machine.leader());
    }

    /** Creates a batch with one record whose value equals its key. */
    private static RecordBatchBuilder batch(String key, long timestamp) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(key);
        builder.tryAppend(timestamp, bytes, bytes, List.of());
        return builder;
    }

    private void commit() {
        HeldRaftGroup.Held held = group.held.element();
        ByteBuffer command = PartitionLogCommandCodec.encode(held.command(), Format.NEWEST_LEVEL);
        index++;
        machine.write(new EntryPosition(TERM, index), command.duplicate(), held.data());
        machine.flush(index);
        machine.apply(new EntryPosition(TERM, index), command);
        group.commitNext();
    }

    private void apply(PartitionLogCommand command) {
        index++;
        machine.apply(new EntryPosition(TERM, index), PartitionLogCommandCodec.encode(command, Format.NEWEST_LEVEL));
    }
}
