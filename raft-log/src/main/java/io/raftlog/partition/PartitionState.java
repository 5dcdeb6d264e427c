package io.raftlog.partition;

import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ChangeQueues;
import io.raftlog.partition.PartitionLogCommand.ChangeRemote;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.partition.PartitionLogCommand.LimitCompaction;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.partition.queue.PartitionQueues;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.TransactionMarker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A partition's state apart from its records: log start and end, leader epochs, producer sequences, transactions, queues and remote segments.
 * Pure: no files, clock or randomness, so all replicas that apply the same commands have equal state.
 *
 * <p>A leader has two instances. The applied state changes when commands are applied, as on every replica. The
 * speculative state is a copy that changes as soon as a command is proposed, so that the next batch is checked against
 * everything in flight.
 *
 * <p>Not thread-safe.
 */
final class PartitionState {
    private final ProducerStore producers;
    private final PartitionQueues queues;
    /** Leader epochs with records in the log, oldest first. */
    private final List<EpochStart> epochs;
    /** First offsets of the open transactions. */
    private final NavigableSet<Long> openTransactions;

    private long nextOffset;
    private long logStartOffset;
    private long truncatedTerm;
    private long compactionLimit = PartitionCheckpoint.NO_COMPACTION_LIMIT;
    private RemoteSegments remote = RemoteSegments.NONE;

    PartitionState() {
        this(new ProducerTable(), StoredQueues.getDefaultInstance(), List.of(), List.of(), 0, 0);
    }

    private PartitionState(
            ProducerStore producers,
            StoredQueues queues,
            List<EpochStart> epochs,
            Collection<Long> openTransactions,
            long nextOffset,
            long logStartOffset) {
        this.producers = producers;
        this.queues = new PartitionQueues(queues, logStartOffset);
        this.epochs = new ArrayList<>(epochs);
        this.openTransactions = new TreeSet<>(openTransactions);
        this.nextOffset = nextOffset;
        this.logStartOffset = logStartOffset;
    }

    /** Restores the state from a checkpoint. */
    static PartitionState of(PartitionCheckpoint checkpoint) {
        List<Long> open = checkpoint.producers().describe(0).stream()
                .flatMap(producer -> Stream.ofNullable(producer.transaction()))
                .map(LatestTransaction::firstOffset)
                .toList();
        var state = new PartitionState(
                checkpoint.producers().copy(),
                checkpoint.queues(),
                checkpoint.epochs(),
                open,
                checkpoint.nextOffset(),
                checkpoint.logStartOffset());
        state.truncatedTerm = checkpoint.truncatedTerm();
        state.compactionLimit = checkpoint.compactionLimit();
        state.remote = checkpoint.remote();
        return state;
    }

    /** @param applied the last entry applied to this state */
    PartitionCheckpoint checkpoint(EntryPosition applied) {
        return new PartitionCheckpoint(
                applied,
                nextOffset,
                logStartOffset,
                epochs,
                producers(),
                queues.toProto(),
                truncatedTerm,
                compactionLimit,
                remote);
    }

    /** All producers. Only the applied state can list them. */
    ProducerTable producers() {
        if (producers instanceof ProducerTable all) {
            return all;
        }
        throw new IllegalStateException("the speculative state stores only the producers in flight");
    }

    PartitionState copy() {
        var copy = new PartitionState(
                producers().copy(), queues.toProto(), epochs, openTransactions, nextOffset, logStartOffset);
        copy.truncatedTerm = truncatedTerm;
        copy.compactionLimit = compactionLimit;
        copy.remote = remote;
        return copy;
    }

    /**
     * A copy without the queues, for which {@link QueueLeader} has a speculative state of its own.
     *
     * @param store has the same producers as this state
     */
    PartitionState copyWith(ProducerStore store) {
        return new PartitionState(
                store, StoredQueues.getDefaultInstance(), epochs, openTransactions, nextOffset, logStartOffset);
    }

    PartitionQueues queues() {
        return queues;
    }

    /** Offset of the next record. */
    long nextOffset() {
        return nextOffset;
    }

    /** See {@link PartitionCheckpoint#truncatedTerm}. */
    long truncatedTerm() {
        return truncatedTerm;
    }

    /** See {@link PartitionCheckpoint#compactionLimit}. */
    long compactionLimit() {
        return compactionLimit;
    }

    RemoteSegments remote() {
        return remote;
    }

    /** See {@link RemoteSegments#withEarly}. */
    void listEarly(RemoteSegments uploads) {
        remote = remote.withEarly(uploads);
    }

    /** First offset of the log. */
    long logStartOffset() {
        return logStartOffset;
    }

    /**
     * The last stable offset: every transaction that began below it has ended, so read-committed consumers may read up
     * to it. Only a truncation lowers it.
     */
    long lastStableOffset() {
        return openTransactions.isEmpty() ? nextOffset : Math.max(logStartOffset, openTransactions.first());
    }

    /**
     * Returns the end offset of a leader epoch, as in Kafka (KIP-101, KIP-279): the first offset of the next epoch, or
     * the log end offset. Every epoch up to the current one has an end offset, even an epoch without records. A
     * consumer that received no end offset would reset its position.
     *
     * @param leaderEpoch the current leader epoch, which may have no records yet
     * @return the end offset and an epoch: the largest epoch up to {@code epoch} that has records in the log, or else
     *     {@code epoch} itself. Empty only if {@code epoch} is negative or above {@code leaderEpoch}
     */
    Optional<EpochEnd> endOf(int epoch, int leaderEpoch) {
        if (epoch < 0 || epoch > leaderEpoch) {
            return Optional.empty();
        }
        long end = nextOffset;
        for (int i = epochs.size() - 1; i >= 0 && epoch < leaderEpoch && end > logStartOffset; i--) {
            EpochStart start = epochs.get(i);
            if (start.epoch() <= epoch) {
                return Optional.of(new EpochEnd(start.epoch(), end));
            }
            end = Math.max(start.startOffset(), logStartOffset);
        }
        return Optional.of(new EpochEnd(epoch, end));
    }

    /**
     * The leader epoch in which the record at this offset was appended. Returns {@code leaderEpoch} if the offset is at
     * or beyond the end of the log.
     */
    int epochAt(long offset, int leaderEpoch) {
        int epoch = leaderEpoch;
        long start = nextOffset;
        for (int i = epochs.size() - 1; i >= 0 && offset < start; i--) {
            epoch = epochs.get(i).epoch();
            start = epochs.get(i).startOffset();
        }
        return epoch;
    }

    /** Leader epochs with records in the log, oldest first. */
    List<EpochStart> epochs() {
        return Collections.unmodifiableList(epochs);
    }

    /** Decides whether a batch may be appended; changes nothing. */
    Admission decide(BatchMeta batch) {
        if (!batch.idempotent()) {
            return Admission.ACCEPTED;
        }
        ProducerSequence sequence = producers.get(batch.producerId());
        if (sequence != null) {
            return sequence.admit(batch);
        }
        return batch.baseSequence() == 0 ? Admission.ACCEPTED : ProducerSequence.unknown(batch);
    }

    /**
     * Decides whether a marker must be appended to end a transaction, without changing the state. A transaction without
     * records in this partition also gets a marker, which fences its late batches.
     *
     * @param number identifies the transaction among those of its producer; see {@link TransactionPart}
     * @return {@link Admission.Duplicate} with the offset of the latest marker if the transaction has already ended
     */
    Admission decideEnd(long producerId, long number) {
        ProducerSequence sequence = producers.get(producerId);
        LatestTransaction latest = sequence == null ? null : sequence.transaction();
        return latest == null || number > latest.number() || (latest.open() && number == latest.number())
                ? Admission.ACCEPTED
                : new Admission.Duplicate(latest.markerOffset());
    }

    /** Returns the marker that ends the producer's transaction, assuming that it is appended at the next offset. */
    TransactionMarker markerFor(long producerId, boolean committed) {
        ProducerSequence sequence = producers.get(producerId);
        LatestTransaction latest = sequence == null ? null : sequence.transaction();
        long first = latest != null && latest.open() ? latest.firstOffset() : nextOffset;
        long stable = openTransactions.stream()
                .filter(begin -> begin != first)
                .findFirst()
                .orElse(nextOffset + 1);
        return new TransactionMarker(committed, first, stable);
    }

    /**
     * Applies a command; the only method that changes the state. Throws if an append does not begin at the next offset,
     * which means that an invariant is broken.
     */
    void evolve(PartitionLogCommand command) {
        command.match(new PartitionLogCommand.Cases<PartitionState>() {
            @Override
            public PartitionState appendBatches(AppendBatches append) {
                if (append.baseOffset() != nextOffset) {
                    throw new IllegalStateException(
                            "append at offset " + append.baseOffset() + ", but " + nextOffset + " is next");
                }
                beginEpoch((int) append.term());
                append.batches().forEach(PartitionState.this::append);
                return PartitionState.this;
            }

            @Override
            public PartitionState advanceLogStart(AdvanceLogStart advance) {
                if (Math.min(advance.offset(), nextOffset) > logStartOffset) {
                    logStartOffset = Math.min(advance.offset(), nextOffset);
                    remote = remote.from(logStartOffset);
                }
                queues.advanceLogStart(logStartOffset);
                forgetEpochsBelowStart();
                return PartitionState.this;
            }

            @Override
            public PartitionState barrier(Barrier barrier) {
                return PartitionState.this;
            }

            @Override
            public PartitionState forgetProducers(ForgetProducers forget) {
                producers().removeIf(producer -> producer.isIdleSince(forget.belowOffset()));
                return PartitionState.this;
            }

            @Override
            public PartitionState changeQueues(ChangeQueues change) {
                change.changes().getChangesList().forEach(queues::evolve);
                return PartitionState.this;
            }

            @Override
            public PartitionState truncate(Truncate truncate) {
                truncateTo(truncate.offset());
                truncatedTerm = truncate.term();
                return PartitionState.this;
            }

            @Override
            public PartitionState limitCompaction(LimitCompaction limit) {
                compactionLimit = limit.offset();
                return PartitionState.this;
            }

            @Override
            public PartitionState changeRemote(ChangeRemote command) {
                apply(command.change());
                return PartitionState.this;
            }
        });
    }

    private void apply(RemoteChange change) {
        if (change.hasAdded()) {
            if (change.getAdded().getEndOffset() <= nextOffset) {
                remote = remote.plus(RemoteSegment.of(change.getAdded()), logStartOffset);
            }
            return;
        }
        remote.after(RemoteSegments.of(change.getRestored().getOlder()), logStartOffset)
                .ifPresent(restored -> {
                    remote = restored;
                    logStartOffset =
                            Math.min(logStartOffset, change.getRestored().getLogStartOffset());
                    queues.lowerLogStart(logStartOffset);
                });
    }

    /** The queues keep their state: the same records may be appended again, and otherwise the mirror replaces it. */
    private void truncateTo(long offset) {
        if (offset > nextOffset) {
            throw new IllegalStateException("truncation to offset " + offset + ", but " + nextOffset + " is next");
        }
        nextOffset = offset;
        logStartOffset = Math.min(logStartOffset, offset);
        remote = remote.cutTo(logStartOffset, offset);
        queues.lowerLogStart(logStartOffset);
        epochs.removeIf(epoch -> epoch.startOffset() >= offset);
        producers().removeIf(producer -> true);
        openTransactions.clear();
    }

    private void beginEpoch(int epoch) {
        if (epochs.isEmpty() || epochs.getLast().epoch() != epoch) {
            epochs.add(new EpochStart(epoch, nextOffset));
            forgetEpochsBelowStart();
        }
    }

    private void forgetEpochsBelowStart() {
        while (epochs.size() > 1 && epochs.get(1).startOffset() <= logStartOffset) {
            epochs.remove(0);
        }
    }

    private void append(BatchMeta batch) {
        if (batch.idempotent()) {
            ProducerSequence sequence = producers.get(batch.producerId());
            if (sequence == null) {
                sequence = new ProducerSequence(batch.producerEpoch());
            }
            TransactionPart part = batch.transaction();
            if (part != null) {
                changeTransaction(sequence, batch, part);
            } else {
                sequence.append(batch, nextOffset);
            }
            sequence.claim(batch.owner());
            producers.put(batch.producerId(), sequence);
        }
        nextOffset += batch.count();
    }

    private void changeTransaction(ProducerSequence sequence, BatchMeta batch, TransactionPart part) {
        LatestTransaction before = sequence.transaction();
        if (part.marker() == null) {
            sequence.append(batch, nextOffset);
            if (before == null || !before.open()) {
                openTransactions.add(nextOffset);
            }
        } else {
            sequence.end(part.number(), batch, nextOffset);
            if (before != null && before.open()) {
                openTransactions.remove(before.firstOffset());
            }
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PartitionState that
                && nextOffset == that.nextOffset
                && logStartOffset == that.logStartOffset
                && truncatedTerm == that.truncatedTerm
                && compactionLimit == that.compactionLimit
                && remote.equals(that.remote)
                && epochs.equals(that.epochs)
                && queues.toProto().equals(that.queues.toProto())
                && producers.equals(that.producers);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(31 * nextOffset + logStartOffset) + producers.hashCode();
    }

    @Override
    public String toString() {
        return "[" + logStartOffset + ", " + nextOffset + ") epochs " + epochs + " producers " + producers;
    }
}
