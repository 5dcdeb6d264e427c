package io.raftlog.partition;

import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.TransactionMarker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A partition's state apart from its records: log start and end, leader epochs, producer sequences and transactions.
 * Pure: no files, clock or randomness, so all replicas that apply the same commands have equal state.
 *
 * <p>A leader has two instances. The applied state changes when commands are applied, as on every replica. The
 * speculative state is a copy that changes as soon as a command is proposed, so that the next batch is checked against
 * everything in flight.
 *
 * <p>Not thread-safe.
 */
final class PartitionState {
    /** The producers by ID, in the order of their latest append, oldest first. */
    private final Map<Long, ProducerSequence> producers;
    /** Leader epochs with records in the log, oldest first. */
    private final List<EpochStart> epochs;
    /** First offsets of the open transactions. */
    private final NavigableSet<Long> openTransactions = new TreeSet<>();

    private long nextOffset;
    private long logStartOffset;

    PartitionState() {
        this(new LinkedHashMap<>(), new ArrayList<>(), 0, 0);
    }

    private PartitionState(
            Map<Long, ProducerSequence> producers, List<EpochStart> epochs, long nextOffset, long logStartOffset) {
        this.producers = producers;
        this.epochs = epochs;
        this.nextOffset = nextOffset;
        this.logStartOffset = logStartOffset;
        for (ProducerSequence producer : producers.values()) {
            LatestTransaction latest = producer.transaction();
            if (latest != null && latest.open()) {
                openTransactions.add(latest.firstOffset());
            }
        }
    }

    /** Restores the state from a checkpoint. */
    static PartitionState of(PartitionCheckpoint checkpoint) {
        var producers = new LinkedHashMap<Long, ProducerSequence>();
        checkpoint.producers().forEach(producer -> producers.put(producer.id(), ProducerSequence.of(producer)));
        return new PartitionState(
                producers, new ArrayList<>(checkpoint.epochs()), checkpoint.nextOffset(), checkpoint.logStartOffset());
    }

    /** @param applied the last entry applied to this state */
    PartitionCheckpoint checkpoint(EntryPosition applied) {
        return new PartitionCheckpoint(applied, nextOffset, logStartOffset, epochs, producers());
    }

    /** The producers, in the order of their latest append, oldest first. */
    List<PartitionCheckpoint.Producer> producers() {
        return producers.entrySet().stream()
                .map(producer -> producer.getValue().checkpoint(producer.getKey()))
                .toList();
    }

    PartitionState copy() {
        var copied = new LinkedHashMap<Long, ProducerSequence>();
        producers.forEach((id, sequence) -> copied.put(id, sequence.copy()));
        return new PartitionState(copied, new ArrayList<>(epochs), nextOffset, logStartOffset);
    }

    /** Offset of the next record. */
    long nextOffset() {
        return nextOffset;
    }

    /** First offset of the log. */
    long logStartOffset() {
        return logStartOffset;
    }

    /**
     * The last stable offset: every transaction that began below it has ended, so read-committed consumers may read up
     * to it. It never decreases.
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

    boolean hasProducer(long producerId) {
        return producers.containsKey(producerId);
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

    int producerCount() {
        return producers.size();
    }

    /**
     * Whether any producer may expire. A producer may expire if it has no open transaction and all its batches are
     * below {@code offset}.
     */
    boolean hasProducersIdleSince(long offset) {
        // The producers are ordered by their latest append, oldest first. So if the first one without an open
        // transaction is not idle, no later one is.
        return producers.values().stream()
                .filter(producer -> !producer.isOpen())
                .findFirst()
                .filter(producer -> producer.isIdleSince(offset))
                .isPresent();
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
                logStartOffset = Math.max(logStartOffset, Math.min(advance.offset(), nextOffset));
                forgetEpochsBelowStart();
                return PartitionState.this;
            }

            @Override
            public PartitionState barrier(Barrier barrier) {
                return PartitionState.this;
            }

            @Override
            public PartitionState forgetProducers(ForgetProducers forget) {
                producers.values().removeIf(producer -> producer.isIdleSince(forget.belowOffset()));
                return PartitionState.this;
            }
        });
    }

    private void beginEpoch(int epoch) {
        if (epochs.isEmpty() || epochs.get(epochs.size() - 1).epoch() != epoch) {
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
            ProducerSequence sequence = producers.remove(batch.producerId());
            if (sequence == null) {
                sequence = new ProducerSequence(batch.producerEpoch());
            }
            TransactionPart part = batch.transaction();
            if (part != null) {
                changeTransaction(sequence, batch, part);
            } else {
                sequence.append(batch, nextOffset);
            }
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
                && epochs.equals(that.epochs)
                // Producer order is part of the state, because checkpoints list the producers in this order.
                && Map.copyOf(producers).equals(Map.copyOf(that.producers))
                && producers.keySet().stream()
                        .toList()
                        .equals(that.producers.keySet().stream().toList());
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
