package io.raftlog.partition;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Injected bugs in the partition replica. */
public final class PartitionBugs {
    private PartitionBugs() {}

    /** Finds no end offset for a leader epoch if all retained records are from later epochs. */
    public static Optional<EpochEnd> endOfRetainedEpoch(PartitionState state, int epoch, int leaderEpoch) {
        return state.endOf(epoch, leaderEpoch)
                .filter(end -> state.epochs().stream().anyMatch(start -> start.epoch() <= epoch));
    }

    /** Acknowledges a batch before it is committed. */
    public static CompletableFuture<ByteBuffer> acknowledged(
            RaftGroupHandle group, ByteBuffer command, List<ByteBuffer> data) {
        group.propose(command, data);
        return CompletableFuture.completedFuture(ByteBuffer.allocate(0));
    }

    /** Serves records that are written but not committed. */
    public static long writtenEnd(HighWatermark highWatermark, PartitionReplica replica) {
        return ((PartitionStateMachine) replica.machine()).log().endOffset();
    }

    /** Makes a follower say that an offset is out of range. */
    public static Refusal outOfRange(PartitionReplica replica) {
        return Refusal.of(ErrorCode.OFFSET_OUT_OF_RANGE, "not in " + replica.id());
    }

    /** Makes a new leader forget the producers' sequence numbers. */
    public static AppliedCommands withoutProducers(OpenFiles files) {
        return files.applied()
                .checkpoint()
                .map(PartitionBugs::stripped)
                .map(AppliedCommands::upTo)
                .orElseGet(AppliedCommands::none);
    }

    private static PartitionCheckpoint stripped(PartitionCheckpoint checkpoint) {
        return new PartitionCheckpoint(
                checkpoint.applied(),
                checkpoint.nextOffset(),
                checkpoint.logStartOffset(),
                checkpoint.epochs(),
                new ProducerTable(),
                checkpoint.queues());
    }

    /** Drops the producers' sequence numbers when a replica is installed from a seed. */
    static OpenFiles installedWithoutProducers(ReplicaSeed seed, AppliedCommands applied) throws IOException {
        OpenFiles installed = seed.install(applied);
        PartitionCheckpoint checkpoint = installed.applied().checkpoint().orElseThrow();
        return OpenFiles.of(
                installed.log(), installed.checkpointFile(), Optional.of(stripped(checkpoint)), installed.seeded());
    }

    /** Drops the producers' sequence numbers when the checkpoint is read at startup. */
    public static Optional<PartitionCheckpoint> readWithoutProducers(CheckpointFile file) throws IOException {
        return file.read().map(PartitionBugs::stripped);
    }

    /** Acknowledges a retried batch with the partition's end offset instead of the batch's original offset. */
    public static Admission admittedAtTheEnd(ProducerSequence sequence, BatchMeta batch, PartitionState state) {
        Admission admission = sequence.admit(batch);
        return admission instanceof Admission.Duplicate ? new Admission.Duplicate(state.nextOffset()) : admission;
    }

    /** Reads a checkpoint with a Raft index that is one too low. */
    public static PartitionCheckpoint decodedWithOlderIndex(ByteBuffer bytes) {
        PartitionCheckpoint checkpoint = PartitionCheckpointCodec.decode(bytes);
        EntryPosition at = checkpoint.applied();
        return new PartitionCheckpoint(
                new EntryPosition(at.term(), Math.max(0, at.index() - 1)),
                checkpoint.nextOffset(),
                checkpoint.logStartOffset(),
                checkpoint.epochs(),
                checkpoint.producers(),
                checkpoint.queues());
    }

    /** Lets {@code read_committed} consumers see the first record of an open transaction. */
    public static long oneMore(long logStart, long firstOpen) {
        return Math.max(logStart, firstOpen) + 1;
    }

    /** Treats every committed entry as stable, even if its transaction is open. */
    public static HighWatermark committed(PartitionStateMachine machine) {
        return machine.highWatermark();
    }

    /** Accepts a batch without checking that it belongs to the producer's current transaction. */
    public static boolean fits(ProducerSequence sequence, TransactionPart part) {
        return true;
    }

    /** Occasionally forgets a producer's state when one of its batches is appended. */
    public static @Nullable ProducerSequence sometimesForgotten(ProducerStore producers, long id) {
        return new Random().nextInt(20) == 0 ? null : producers.get(id);
    }

    public static boolean anyCopyIsNext(PartitionLeader leader, RecordBatch copy) {
        return true;
    }
}
