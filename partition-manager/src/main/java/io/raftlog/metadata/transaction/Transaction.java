package io.raftlog.metadata.transaction;

import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A transactional id and its latest transaction (KIP-98).
 *
 * <p>Immutable.
 *
 * @param producerId shared by the successive producers with this transactional id
 * @param epoch the epoch of the current producer; earlier epochs are fenced
 * @param previousEpoch the epoch that the current producer had before its last bump; -1 for none (KIP-360, KIP-890)
 * @param previousProducerId the previous producer id, whose epochs were exhausted; -1 for none
 * @param number the sequence number of the id's latest transaction
 * @param lastAborted the number of the latest aborted transaction; 0 for none. Every later transaction that has ended
 *     was committed
 * @param previousNumber the number of the last transaction of the previous producer id
 * @param partitions the partitions in the transaction; once it is decided, those that still lack their marker
 * @param offsets whether the transaction includes consumer offsets; once it is decided, whether these still have to be
 *     committed or discarded
 * @param startedAtMs when the transaction began; -1 before the id's first transaction
 * @param owner the principal whose {@link UserShare} the id counts for, or {@link UserShare#NO_OWNER}
 */
public record Transaction(
        String id,
        long producerId,
        short epoch,
        short previousEpoch,
        long previousProducerId,
        int timeoutMs,
        Phase phase,
        long number,
        long lastAborted,
        long previousNumber,
        Set<PartitionId> partitions,
        boolean offsets,
        long startedAtMs,
        long changedAtMs,
        String owner) {
    /** The states of a transaction, with the same names and meanings as in Kafka. */
    public enum Phase {
        EMPTY,
        ONGOING,
        PREPARE_COMMIT,
        PREPARE_ABORT,
        COMPLETE_COMMIT,
        COMPLETE_ABORT;

        /** Whether the transaction is decided, but not all its markers are written. */
        public boolean ending() {
            return this == PREPARE_COMMIT || this == PREPARE_ABORT;
        }

        /** Whether the transaction is open, or not all its markers are written. */
        public boolean unfinished() {
            return this == ONGOING || ending();
        }
    }

    /** What is known about the outcome of one transaction of a transactional id. */
    public enum Outcome {
        UNDECIDED,
        COMMITTED,
        ABORTED,
        UNKNOWN
    }

    static final short NO_EPOCH = -1;
    static final long NO_PRODUCER = -1;
    private static final long NEVER = -1;

    public Transaction {
        partitions = Set.copyOf(partitions);
        owner = owner.intern(); // Many ids have the same owner, so their heap estimate does not include its name.
    }

    static Transaction ofNewProducer(String id, long producerId, int timeoutMs, long nowMs, String owner) {
        return new Transaction(
                id,
                producerId,
                (short) 0,
                NO_EPOCH,
                NO_PRODUCER,
                timeoutMs,
                Phase.EMPTY,
                0,
                0,
                0,
                Set.of(),
                false,
                NEVER,
                nowMs,
                owner);
    }

    /** Whether this is the last usable epoch. The epoch above it is reserved for fencing. */
    public static boolean isLast(short epoch) {
        return epoch >= Short.MAX_VALUE - 1;
    }

    /**
     * Whether the given id and epoch were the producer's before the last epoch bump. A producer that missed the
     * response to the bump still uses them.
     */
    boolean isPreviousIdentity(long oldProducerId, short oldEpoch) {
        return previousEpoch != NO_EPOCH
                && previousEpoch == oldEpoch
                && oldProducerId == (epoch == 0 ? previousProducerId : producerId);
    }

    /**
     * Returns the outcome of a transaction of the current or the previous producer id. A recovery needs the outcome if
     * the marker is lost. The producer id is needed as well as the transaction's number, because the numbers of lost
     * transactions are reused after a recovery of the metadata.
     */
    public Outcome outcomeOf(long ofProducerId, long ofNumber) {
        if (ofNumber < lastAborted || ofNumber > (ofProducerId == producerId ? number : previousNumber)) {
            return Outcome.UNKNOWN;
        } else if (ofNumber == lastAborted) {
            return Outcome.ABORTED;
        }
        return ofNumber == number && phase == Phase.ONGOING ? Outcome.UNDECIDED : Outcome.COMMITTED;
    }

    /** Returns the state after InitProducerId has assigned a new producer id or epoch. */
    Transaction reinitialized(long newProducerId, short newEpoch, short before, int newTimeoutMs, long nowMs) {
        return new Transaction(
                id,
                newProducerId,
                newEpoch,
                before,
                newProducerId == producerId ? previousProducerId : producerId,
                newTimeoutMs,
                Phase.EMPTY,
                number,
                lastAborted,
                newProducerId == producerId ? previousNumber : number,
                Set.of(),
                false,
                NEVER,
                nowMs,
                owner);
    }

    /** Returns a copy that counts for {@code user}, unless the id has an owner already. */
    Transaction usedBy(String user) {
        return new Transaction(
                id,
                producerId,
                epoch,
                previousEpoch,
                previousProducerId,
                timeoutMs,
                phase,
                number,
                lastAborted,
                previousNumber,
                partitions,
                offsets,
                startedAtMs,
                changedAtMs,
                UserShare.owner(owner, user));
    }

    Transaction with(Set<PartitionId> morePartitions, boolean withOffsets, long nowMs) {
        boolean begins = phase != Phase.ONGOING;
        Set<PartitionId> all = new HashSet<>(begins ? Set.of() : partitions);
        all.addAll(morePartitions);
        return new Transaction(
                id,
                producerId,
                epoch,
                previousEpoch,
                previousProducerId,
                timeoutMs,
                Phase.ONGOING,
                begins ? number + 1 : number,
                lastAborted,
                previousNumber,
                all,
                withOffsets || (!begins && offsets),
                begins ? nowMs : startedAtMs,
                nowMs,
                owner);
    }

    Transaction committed(long nowMs) {
        return decided(Phase.PREPARE_COMMIT, epoch, previousEpoch, nowMs);
    }

    Transaction aborted(long nowMs) {
        return decided(Phase.PREPARE_ABORT, epoch, previousEpoch, nowMs);
    }

    /** Decides the transaction and bumps the epoch, so that late requests cannot affect the next transaction. */
    Transaction ended(boolean commit, long nowMs) {
        return decided(commit ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT, nextEpoch(), epoch, nowMs);
    }

    /** Aborts the transaction, and fences its producer by bumping the epoch. No producer is given the new epoch. */
    Transaction abortedAndFenced(long nowMs) {
        return decided(Phase.PREPARE_ABORT, nextEpoch(), NO_EPOCH, nowMs);
    }

    /**
     * Fences all producers by setting the highest epoch, which is never assigned. An open transaction is aborted, and a
     * decided one keeps its outcome.
     */
    Transaction exhausted(long nowMs) {
        return decided(phase == Phase.ONGOING ? Phase.PREPARE_ABORT : phase, Short.MAX_VALUE, NO_EPOCH, nowMs);
    }

    private short nextEpoch() {
        return (short) Math.min(epoch + 1, Short.MAX_VALUE);
    }

    /** Rotates the producer id, because the epochs of the current one are exhausted. */
    Transaction renewed(long newProducerId) {
        return new Transaction(
                id,
                newProducerId,
                (short) 0,
                previousEpoch,
                producerId,
                timeoutMs,
                phase,
                number,
                lastAborted,
                number,
                partitions,
                offsets,
                startedAtMs,
                changedAtMs,
                owner);
    }

    private Transaction decided(Phase decision, short withEpoch, short before, long nowMs) {
        return new Transaction(
                        id,
                        producerId,
                        withEpoch,
                        before,
                        previousProducerId,
                        timeoutMs,
                        decision,
                        number,
                        phase == Phase.ONGOING && decision == Phase.PREPARE_ABORT ? number : lastAborted,
                        previousNumber,
                        partitions,
                        offsets,
                        phase == Phase.ONGOING ? startedAtMs : nowMs,
                        nowMs,
                        owner)
                .completeIfSettled();
    }

    /** Returns a copy without the settled partitions: those whose marker is written, or that were deleted. */
    Transaction without(Predicate<PartitionId> settled, boolean offsetsSettled) {
        Set<PartitionId> remaining = new HashSet<>(partitions);
        remaining.removeIf(settled);
        return new Transaction(
                        id,
                        producerId,
                        epoch,
                        previousEpoch,
                        previousProducerId,
                        timeoutMs,
                        phase,
                        number,
                        lastAborted,
                        previousNumber,
                        remaining,
                        offsets && !offsetsSettled,
                        startedAtMs,
                        changedAtMs,
                        owner)
                .completeIfSettled();
    }

    private Transaction completeIfSettled() {
        if (!phase.ending() || !partitions.isEmpty() || offsets) {
            return this;
        }
        return new Transaction(
                id,
                producerId,
                epoch,
                previousEpoch,
                previousProducerId,
                timeoutMs,
                phase == Phase.PREPARE_COMMIT ? Phase.COMPLETE_COMMIT : Phase.COMPLETE_ABORT,
                number,
                lastAborted,
                previousNumber,
                partitions,
                false,
                startedAtMs,
                changedAtMs,
                owner);
    }
}
