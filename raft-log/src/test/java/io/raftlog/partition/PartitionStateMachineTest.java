package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.LogSettings;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.remote.Bucket;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.partition.queue.Acquisition;
import io.raftlog.partition.queue.Demand;
import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.partition.queue.QueueRefusedException;
import io.raftlog.partition.queue.Worker;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.raft.DamagedEntryException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drives the state machine as Ratis does on a leader. */
class PartitionStateMachineTest {
    private static final long TERM = 3;
    private static final QueuePolicy QUEUE_POLICY = new QueuePolicy(1_000, 1_000, 5, 100, 0);
    private static final Worker WORKER = new Worker("worker", /* sessionBound= */ false);

    @TempDir
    Path directory;

    private final HeldRaftGroup group = new HeldRaftGroup();
    private PartitionStateMachine machine;
    private long index;

    @BeforeEach
    void lead() throws IOException {
        machine = open();
        machine.leaderReady(TERM);
    }

    private PartitionStateMachine open() throws IOException {
        var id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        var opened = new PartitionStateMachine(
                id,
                OpenFiles.open(directory, new LogSettings(1 << 20, 4096), new LocalDisk()),
                new PartitionLeader.Limits(1 << 20, ProducerThrottle.NONE, ProposalRounds.NONE),
                Runnable::run,
                null,
                Bucket.NONE);
        opened.opened(group);
        return opened;
    }

    @AfterEach
    void close() {
        machine.closed();
    }

    @Test
    void aCommandDecidedInOneTermIsRejectedInAnother() {
        append("a");
        ByteBuffer decided =
                PartitionLogCommandCodec.encode(group.held.element().command(), 1);

        assertThat(machine.admits(TERM, decided)).isTrue();
        assertThat(machine.admits(TERM + 1, decided)).isFalse();
    }

    @Test
    void anAppendAfterARejectedOneIsRejected() {
        append("a");
        var rejected = (AppendBatches) group.held.remove().command();
        var next = new AppendBatches(TERM, rejected.nextOffset(), rejected.batches());

        assertThat(machine.admits(TERM, PartitionLogCommandCodec.encode(next, 1)))
                .isFalse();
    }

    @Test
    void afterAFailedProposalABarrierSettlesTheLogAndAppendsContinue() {
        var unknown = append("a");
        HeldRaftGroup.Held entered = group.held.element();
        enter(entered);
        group.failNext(new IOException("reply lost"));

        assertThat(unknown).isDone();
        assertThat(machine.leader()).isNull();
        HeldRaftGroup.Held barrier = group.held.remove();
        assertThat(barrier.command()).isEqualTo(new Barrier(TERM));
        commit(entered);
        commit(barrier);
        var next = append("b");
        enter(group.held.element());
        commit(group.held.element());
        group.commitNext();

        assertThat(next).isCompletedWithValue(new AppendResult.Appended(1, false, 0));
    }

    /** The apply thread may learn of a won election only after the next leader's entry has arrived. */
    @Test
    void aLeadershipThatIsAnnouncedAfterItsEndKeepsTheEntriesOfTheNextLeader() {
        append("a");
        HeldRaftGroup.Held next = group.held.element();
        machine.passed(new EntryPosition(TERM, index++));
        enter(next);

        machine.leaderReady(TERM);
        machine.leaderLost();
        commit(next);

        assertThat(machine.highWatermark().offset()).isEqualTo(1);
    }

    @Test
    void anAppliedEntryWhoseBytesAreMissingStopsTheReplica() {
        append("a");

        assertThatThrownBy(() -> commit(group.held.element()))
                .isInstanceOf(UncheckedIOException.class)
                .hasCauseInstanceOf(CorruptLogException.class)
                .hasMessageContaining("bytes are missing");
    }

    @Test
    void replayingTheRaftLogOverTheFilesGivesTheSameState() throws IOException {
        append("a");
        HeldRaftGroup.Held entry = group.held.element();
        enter(entry);
        commit(entry);
        machine.closed();

        machine = open();
        commit(entry);

        assertThat(machine.highWatermark().offset()).isEqualTo(1);
        var batch = RecordBatch.of(machine.read(PartitionLogCommandCodec.encode((AppendBatches) entry.command(), 1))
                .get(0));
        assertThat(batch.crcMatches()).isTrue();
    }

    @Test
    void aDamagedEntryIsNotRead() throws IOException {
        append("a record");
        HeldRaftGroup.Held entry = group.held.element();
        enter(entry);
        flipLastBit(directory.resolve("00000000000000000000.log"));

        assertThatThrownBy(() -> machine.read(PartitionLogCommandCodec.encode(entry.command(), 1)))
                .isInstanceOf(DamagedEntryException.class)
                .hasMessageContainingAll("the batch at offset 0", "does not match its Raft entry");
    }

    @Test
    void aWorkerLearnsOfADeliveryAndOfAnAcknowledgementOnlyAfterTheCommit() {
        QueueLeader queues = queueWith(Batches.of("a"));

        QueueLeader.Acquired acquired = acquire(queues);
        assertThat(acquired.committed()).as("a delivery before its commit").isNotDone();
        commitNext();
        assertThat(acquired.committed()).isCompleted();

        var accepted = queues.acknowledge(
                "jobs", WORKER, List.of(new Acknowledgement(0, 1, Acknowledgement.Type.ACCEPT, 1, 0)), QUEUE_POLICY, 0);
        queues.flush();
        assertThat(accepted).as("a confirmation before its commit").isNotDone();
        group.failNext(new IOException("no majority"));
        assertThat(accepted).isCompletedExceptionally();
        commitNext();
        assertThat(acquire(queues).acquisition().deliveries())
                .as("while the worker may repeat it")
                .isEmpty();
        assertThat(acquire(queues, QUEUE_POLICY.lockMs()).acquisition().deliveries())
                .as("after the lost acknowledgement")
                .containsExactly(new Acquisition.Delivery(0, 1, 2, 0));
    }

    @Test
    void aQueueDeliversNeitherAbortedRecordsNorMarkers() {
        QueueLeader queues = queueWith(Batches.transactional(7, 0, "aborted"));
        Objects.requireNonNull(machine.leader()).end(new TransactionEnd(7, (short) 0, 1, false, 2_000, ""));
        commitNext();
        append("b");
        commitNext();

        assertThat(acquire(queues).acquisition().deliveries())
                .as("the deliveries")
                .containsExactly(new Acquisition.Delivery(2, 3, 1, 0));
    }

    @Test
    void aLateDeletionLeavesANewerQueueAlone() {
        QueueLeader queues = queueWith(Batches.of("a"));

        assertThatThrownBy(() -> queues.delete("jobs", 4)).isInstanceOf(QueueRefusedException.class);
        assertThat(acquire(queues).acquisition().records()).isOne();
    }

    @Test
    void oneUserCannotTakeAllQueues() {
        QueueLeader queues = queueWith(Batches.of("a"));
        var ofHog = QueueChange.Reset.newBuilder().setOwner("User:hog").build();
        for (int i = 0; i < 74; i++) {
            queues.reset("hog." + i, 6, ofHog);
        }

        assertThatThrownBy(() -> queues.reset("hog.more", 6, ofHog))
                .hasMessageContaining("its share with 74 of the 75");
        assertThat(queues.reset("hog.0", 7, ofHog)).isNotCompletedExceptionally();
        assertThat(queues.reset("ann", 6, ofHog.toBuilder().setOwner("User:ann").build()))
                .isNotCompletedExceptionally();
    }

    private QueueLeader queueWith(ByteBuffer batch) {
        PartitionLeader leader = Objects.requireNonNull(machine.leader());
        if (RecordBatch.of(batch).isTransactional()) {
            leader.append(batch, 1, "");
        } else {
            leader.append(List.of(batch), "");
        }
        commitNext();
        QueueLeader queues = machine.queues().orElseThrow();
        queues.reset("jobs", 5, QueueChange.Reset.getDefaultInstance());
        commitNext();
        return queues;
    }

    private static QueueLeader.Acquired acquire(QueueLeader queues) {
        return acquire(queues, 0);
    }

    private static QueueLeader.Acquired acquire(QueueLeader queues, long nowMs) {
        var unbounded = new QueueBatches.Response() {
            @Override
            public boolean isKnown(RecordBatch batch) {
                return false;
            }

            @Override
            public boolean tryAdd(int bytes) {
                return true;
            }
        };
        return queues.acquire(
                "jobs",
                new Demand(WORKER, 10, false, Demand.LastDelivery.PREFERRED),
                QUEUE_POLICY,
                Isolation.READ_COMMITTED,
                unbounded,
                nowMs);
    }

    private void commitNext() {
        if (group.held.element().command() instanceof AppendBatches) {
            enter(group.held.element());
        }
        commit(group.held.element());
        group.commitNext();
    }

    private static void flipLastBit(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes, StandardOpenOption.WRITE);
    }

    private CompletableFuture<AppendResult> append(String value) {
        return Objects.requireNonNull(machine.leader())
                .append(List.of(Batches.of(value)), "")
                .get(0);
    }

    /** Simulates appending the proposal to the Raft log and flushing it. */
    private void enter(HeldRaftGroup.Held proposal) {
        var position = new EntryPosition(TERM, index++);
        machine.write(position, PartitionLogCommandCodec.encode(proposal.command(), 1), proposal.data());
        machine.flush(position.index());
    }

    private void commit(HeldRaftGroup.Held proposal) {
        machine.apply(new EntryPosition(TERM, index++), PartitionLogCommandCodec.encode(proposal.command(), 1));
    }
}
