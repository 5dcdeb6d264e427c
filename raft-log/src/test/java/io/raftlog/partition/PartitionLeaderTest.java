package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionLeaderTest {
    private static final long TERM = 3;

    private final HeldRaftGroup group = new HeldRaftGroup();
    private final AtomicInteger failures = new AtomicInteger();
    private final AppliedCommands applied = AppliedCommands.none();
    private ProducerThrottle throttle = ProducerThrottle.NONE;
    private final PartitionLeader leader = new PartitionLeader(
            TERM,
            applied,
            group,
            new PartitionLeader.Limits(
                    1_100, (owner, isNew) -> this.throttle.tryAcquire(owner, isNew), ProposalRounds.NONE),
            failures::incrementAndGet);

    @Test
    void batchesThatWaitForAnEntryBecomeOneEntry() {
        var first = append(Batches.of("a"));
        var second = append(Batches.of("b", "c"));
        var third = append(Batches.of("d"));

        assertThat(group.held).hasSize(1);
        group.commitNext();
        group.commitNext();

        assertThat(first).isCompletedWithValue(appended(0));
        assertThat(second).isCompletedWithValue(appended(1));
        assertThat(third).isCompletedWithValue(appended(3));
        assertThat(group.committed)
                .hasSize(2)
                .last()
                .isInstanceOfSatisfying(
                        AppendBatches.class, last -> assertThat(last.batches()).hasSize(2));
    }

    @Test
    void aCopyIsAppendedOnlyAtItsOwnOffset() {
        var first = leader.appendCopies(List.of(copyAt(0), copyAt(1)));
        var retry = leader.appendCopies(List.of(copyAt(1), copyAt(2)));
        var withHole = leader.appendCopies(List.of(copyAt(2), copyAt(4), copyAt(3)));
        while (!group.held.isEmpty()) {
            group.commitNext();
        }

        assertThat(first.get(1)).isCompletedWithValue(appended(1));
        assertThat(withHole.get(0)).as("the copy of offset 2").isCompletedWithValue(appended(2));
        assertThat(List.of(retry.get(0), retry.get(1), withHole.get(1), withHole.get(2)))
                .map(PartitionLeaderTest::code)
                .containsOnly(ErrorCode.COPY_REFUSED);
    }

    private static ByteBuffer copyAt(long offset) {
        return EmptyBatch.spanning(offset, offset + 1, RecordBatch.NO_LEADER_EPOCH);
    }

    @Test
    void batchesOfOneCallBecomeOneEntry() {
        var futures = leader.append(List.of(Batches.of("a"), Batches.of("b", "c"), Batches.of("d")), "");

        group.commitNext();

        assertThat(futures.get(0)).isCompletedWithValue(appended(0));
        assertThat(futures.get(1)).isCompletedWithValue(appended(1));
        assertThat(futures.get(2)).isCompletedWithValue(appended(3));
        assertThat(group.committed)
                .singleElement()
                .isInstanceOfSatisfying(
                        AppendBatches.class, only -> assertThat(only.batches()).hasSize(3));
    }

    @Test
    void tinyBatchesShareAnEntryUpToTheCommandSizeLimit() {
        var unlimited = new PartitionLeader(
                TERM,
                applied,
                group,
                new PartitionLeader.Limits(Integer.MAX_VALUE, ProducerThrottle.NONE, ProposalRounds.NONE),
                failures::incrementAndGet);
        int tiny = 2 * PartitionLogCommandCodec.MAX_BATCHES;
        for (int i = 0; i <= tiny; i++) {
            unlimited.append(List.of(Batches.of("")), "");
        }

        group.commitNext();
        group.commitNext();
        group.commitNext();

        assertThat(group.committed)
                .map(command -> ((AppendBatches) command).batches().size())
                .containsExactly(1, PartitionLogCommandCodec.MAX_BATCHES, PartitionLogCommandCodec.MAX_BATCHES);
        assertThat(group.committed)
                .allSatisfy(command -> assertThat(PartitionLogCommandCodec.encode(command, Format.NEWEST_LEVEL)
                                .remaining())
                        .isLessThanOrEqualTo(PartitionLogCommandCodec.MAX_COMMAND_BYTES));
    }

    @ParameterizedTest
    @CsvSource({"2, 1, true", "1, 1, false", "2, 300000, false"})
    void onASaturatedNodeABacklogWaitsForTheNextRoundUnlessItsProducerWaitsOrItIsLarge(
            int records, int waitingBytes, boolean waits) {
        var clock = new AtomicLong();
        List<Runnable> scheduled = new ArrayList<>();
        var rounds = new ProposalRounds(() -> true, clock::incrementAndGet, (round, nanos) -> scheduled.add(round));
        var busy = new PartitionLeader(
                TERM,
                applied,
                group,
                new PartitionLeader.Limits(Integer.MAX_VALUE, ProducerThrottle.NONE, rounds),
                failures::incrementAndGet);
        busy.append(List.of(records == 1 ? Batches.of("a") : Batches.of("a", "b")), "");
        var waiting =
                busy.append(List.of(Batches.of("x".repeat(waitingBytes))), "").get(0);
        group.commitNext();

        assertThat(group.held).hasSize(waits ? 0 : 1);

        scheduled.forEach(Runnable::run);
        group.commitNext();
        assertThat(waiting).isCompletedWithValue(appended(records));
    }

    @Test
    void proposedBytesCarryTheirOffsetAndTheTermAndKeepTheirCrc() {
        append(Batches.of("a", "b"));
        append(Batches.of("c"));
        group.commitNext();

        RecordBatch proposed = RecordBatch.of(joined(group.held.remove()));

        assertThat(proposed.baseOffset()).isEqualTo(2);
        assertThat(proposed.leaderEpoch()).isEqualTo((int) TERM);
        assertThat(proposed.crcMatches()).isTrue();
    }

    @Test
    void aRetryOfAnUncommittedBatchCompletesWithTheOriginal() {
        append(Batches.of("before"));
        var original = append(Batches.of(9, 0, "a"));
        var retry = append(Batches.of(9, 0, "a"));

        assertThat(retry).isNotDone();
        group.commitNext();
        group.commitNext();

        assertThat(original).isCompletedWithValue(appended(1));
        assertThat(retry).isCompletedWithValue(new AppendResult.Appended(1, true, 0));
        assertThat(group.held).isEmpty();
    }

    @Test
    void aRefusedDuplicateGetsItsOriginalOffset() {
        Refusal refusal = Refusal.of(ErrorCode.INVALID_TIMESTAMP, "too old by now");
        append(Batches.of("before"));
        append(Batches.of(9, 0, "a"));

        var retry = leader.refuse(Batches.of(9, 0, "a"), refusal);
        var next = leader.refuse(Batches.of(9, 1, "b"), refusal);
        group.commitNext();
        group.commitNext();

        assertThat(retry).isCompletedWithValue(new AppendResult.Appended(1, true, 0));
        assertThat(code(next)).isEqualTo(ErrorCode.INVALID_TIMESTAMP);
        assertThat(append(Batches.of(9, 1, "c"))).as("its sequence is free").isNotDone();
    }

    @Test
    void aSequenceIsCheckedAgainstBatchesInFlight() {
        append(Batches.of(9, 0, "a", "b"));

        assertThat(code(append(Batches.of(9, 3, "d")))).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE);
        assertThat(append(Batches.of(9, 2, "c"))).isNotDone();
    }

    @Test
    void withoutConfirmedLeadershipNoSequenceIsRefused() {
        group.confirmed = new CompletableFuture<>();
        append(Batches.of(9, 0, "a", "b"));
        var tooFar = append(Batches.of(9, 3, "d"));

        assertThat(tooFar).isNotDone();
        group.confirmed.completeExceptionally(new IOException("cut off"));

        assertThat(code(tooFar)).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(append(Batches.of(9, 2, "c"))).isNotDone();
    }

    @Test
    void afterAFailureProposedBatchesAreUnknownAndWaitingOnesAreRefused() {
        var proposed = append(Batches.of("a"));
        var waiting = append(Batches.of("b"));

        group.failNext(new IOException("connection lost"));
        var late = append(Batches.of("c"));

        assertThat(code(proposed)).isEqualTo(ErrorCode.LEADERSHIP_LOST);
        assertThat(code(waiting)).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(code(late)).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(group.held).isEmpty();
        assertThat(failures).hasValue(1);
    }

    @Test
    void aRejectedProposalHasNoEffect() {
        var proposed = append(Batches.of("a"));

        group.failNext(new ProposalRejectedException("other term", new IOException()));

        assertThat(code(proposed)).isEqualTo(ErrorCode.NOT_LEADER);
    }

    @Test
    void anyNumberOfWaitingBatchesKeepTheirOrder() {
        ByteBuffer megabyte = Batches.of("x".repeat(1_000_000));
        var futures = leader.append(Collections.nCopies(40, megabyte), "");
        while (!group.held.isEmpty()) {
            group.commitNext();
        }

        for (int i = 0; i < futures.size(); i++) {
            assertThat(futures.get(i)).isCompletedWithValue(appended(i));
        }
    }

    @Test
    void anUnknownProducerResumesOnlyWithItsEarliestBatchAndOnlyIfItIsAllowedTo() {
        assertThat(code(append(Batches.of(9, 6, "overtakes")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        assertThat(code(append(Batches.of(9, 6, "overtakes")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        leader.allowResumption(9);
        assertThat(code(append(Batches.of(9, 5, "earlier")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        leader.allowResumption(9);
        assertThat(code(append(Batches.of(9, 6, "overtakes")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);

        var resumed = leader.append(
                List.of(Batches.of(9, 5, "earlier"), Batches.of(9, 6, "overtakes"), Batches.of(9, 5, "earlier")), "");
        group.commitNext();

        assertThat(resumed)
                .map(future -> future.getNow(null))
                .containsExactly(appended(0), appended(1), new AppendResult.Appended(0, true, 0));
        assertThat(code(append(Batches.of(9, 4, "never appended")))).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE);
    }

    @Test
    void theThrottleRefusesOnlyBatchesThatTakeHeap() {
        int full = Sequences.REMEMBERED_BATCHES;
        for (int sequence = 0; sequence < full; sequence++) {
            append(Batches.of(1, sequence, "a"));
            applyNext();
        }
        append(Batches.of(2, 0, "a"));
        applyNext();
        throttle = (owner, isNew) -> Optional.of(Refusal.of(ErrorCode.BUSY, "throttled"));

        assertThat(code(append(Batches.of(3, 0, "new")))).isEqualTo(ErrorCode.BUSY);
        assertThat(code(append(Batches.of(2, 1, "grows")))).isEqualTo(ErrorCode.BUSY);
        assertThat(append(Batches.of(2, 0, "a"))).isCompletedWithValue(new AppendResult.Appended(full, true, 0));
        var next = append(Batches.of(1, full, "a"));
        applyNext();
        assertThat(next).isCompletedWithValue(appended(full + 1));
    }

    @Test
    void aThrottledBatchOfAKnownProducerIsNotTakenForItsFirst() {
        assertThat(code(append(Batches.of(9, 1, "second")))).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
        append(Batches.of(9, 0, "first"));
        applyNext();
        throttle = (owner, isNew) -> Optional.of(Refusal.of(ErrorCode.BUSY, "throttled"));
        append(Batches.of(9, 1, "second"));
        leader.allowResumption(9); // The first refusal has waited for its quorum until now.
        throttle = ProducerThrottle.NONE;

        var retry = append(Batches.of(9, 1, "second"));

        assertThat(retry).isNotDone();
        applyNext();
        assertThat(retry).isCompletedWithValue(appended(1));
    }

    @Test
    void aLaterBatchDoesNotOvertakeAThrottledOne() {
        throttle = (owner, isNew) -> Optional.of(Refusal.of(ErrorCode.BUSY, "throttled"));
        append(Batches.of(9, 0, "first"));
        append(Batches.of(9, 1, "second"));
        leader.allowResumption(9);
        append(Batches.of(9, 0, "first"));
        throttle = ProducerThrottle.NONE;

        append(Batches.of(9, 1, "second"));

        assertThat(group.held).isEmpty();
    }

    @Test
    void theLeaderKeepsNoCopyOfAnAppliedProducer() {
        append(Batches.of(9, 0, "a"));
        applyNext();

        applied.apply(new EntryPosition(TERM, 1), new PartitionLogCommand.ForgetProducers(TERM, 1));

        var next = append(Batches.of(9, 1, "b"));
        assertThat(group.held).isEmpty();
        assertThat(code(next)).isEqualTo(ErrorCode.UNKNOWN_PRODUCER);
    }

    @Test
    void theFirstBatchOrMarkerOfAProducerReplicatesItsOwner() {
        leader.append(List.of(Batches.of(1, 0, "a"), Batches.of(1, 1, "b"), Batches.of("c")), "User:ann");
        assertThat(((AppendBatches) group.held.getFirst().command()).batches())
                .map(BatchMeta::owner)
                .containsExactly("User:ann", "", "");
        applyNext();
        leader.end(new TransactionEnd(2, (short) 0, 1, false, 0, "User:bob"));
        applyNext();

        assertThat(applied.producerBytes()).containsOnlyKeys("User:ann", "User:bob");
    }

    private void applyNext() {
        applied.apply(
                new EntryPosition(TERM, group.committed.size()),
                group.held.getFirst().command());
        group.commitNext();
    }

    private CompletableFuture<AppendResult> append(ByteBuffer batch) {
        return leader.append(List.of(batch), "").get(0);
    }

    @Test
    void aBatchUnderAnotherUsersProducerIdIsRefusedAndCostsItsOwnerNothing() {
        long tagged = ProducerIdTag.add(1, "User:ann");
        long untagged = 2;

        var beforeTheOwner = appendAs("User:eve", Batches.of(tagged, 0, "forged"));
        appendAs("User:ann", Batches.of(untagged, 0, "a"));
        applyNext();
        var afterTheOwner = appendAs("User:eve", Batches.of(untagged, 1, "forged"));
        var own = leader.append(List.of(Batches.of(tagged, 0, "b"), Batches.of(untagged, 1, "c")), "User:ann");
        applyNext();

        assertThat(List.of(beforeTheOwner, afterTheOwner))
                .allMatch(CompletableFuture::isDone)
                .map(PartitionLeaderTest::code)
                .containsOnly(ErrorCode.NOT_AUTHORIZED);
        assertThat(own).map(CompletableFuture::join).containsExactly(appended(1), appended(2));
    }

    private CompletableFuture<AppendResult> appendAs(String owner, ByteBuffer batch) {
        return leader.append(List.of(batch), owner).getFirst();
    }

    private static AppendResult appended(long offset) {
        return new AppendResult.Appended(offset, false, 0);
    }

    private static ErrorCode code(CompletableFuture<AppendResult> future) {
        return ((AppendResult.Refused) future.join()).refusal().code();
    }

    private static ByteBuffer joined(HeldRaftGroup.Held proposal) {
        var all = ByteBuffer.allocate(
                proposal.data().stream().mapToInt(ByteBuffer::remaining).sum());
        proposal.data().forEach(part -> all.put(part.duplicate()));
        return all.flip();
    }
}
