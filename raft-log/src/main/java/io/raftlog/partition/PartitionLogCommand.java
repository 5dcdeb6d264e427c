package io.raftlog.partition;

import io.raftlog.partition.v1.QueueChanges;
import io.raftlog.partition.v1.RemoteChange;
import java.util.List;

/**
 * A command in a partition's Raft log. Each command carries the term of the leader that created it and is accepted into
 * the Raft log only in that term. No other leader's entry can therefore change the state between the leader's check of
 * a command and its apply.
 *
 * <p>Immutable.
 */
sealed interface PartitionLogCommand {
    long term();

    <R> R match(Cases<R> cases);

    /** One method for each command, so that the compiler finds code that does not handle a new command. */
    interface Cases<R> {
        R appendBatches(AppendBatches command);

        R advanceLogStart(AdvanceLogStart command);

        R barrier(Barrier command);

        R forgetProducers(ForgetProducers command);

        R changeQueues(ChangeQueues command);

        R truncate(Truncate command);

        R limitCompaction(LimitCompaction command);

        R changeRemote(ChangeRemote command);
    }

    /**
     * Appends contiguous batches; their bytes are stored in the partition's log.
     *
     * @param baseOffset offset of the first record
     */
    record AppendBatches(long term, long baseOffset, List<BatchMeta> batches) implements PartitionLogCommand {
        public AppendBatches {
            batches = List.copyOf(batches);
            if (batches.isEmpty()) {
                throw new IllegalArgumentException("no batch to append");
            }
        }

        /** Offset after the last record. */
        long nextOffset() {
            long next = baseOffset;
            for (BatchMeta batch : batches) {
                next += batch.count();
            }
            return next;
        }

        int sizeBytes() {
            return batches.stream().mapToInt(BatchMeta::sizeBytes).sum();
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.appendBatches(this);
        }
    }

    /** Advances the log start offset to {@code offset}, which deletes the records below it. */
    record AdvanceLogStart(long term, long offset) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.advanceLogStart(this);
        }
    }

    /** A no-op entry. Once it is applied, the outcome of every earlier proposal is known. */
    record Barrier(long term) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.barrier(this);
        }
    }

    /** Removes the state of producers that have appended nothing at or beyond {@code belowOffset}. */
    record ForgetProducers(long term, long belowOffset) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.forgetProducers(this);
        }
    }

    /** Changes the state of queues; see {@link QueueLeader}. */
    record ChangeQueues(long term, QueueChanges changes) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.changeQueues(this);
        }
    }

    /**
     * Removes the committed records from {@code offset} on, inclusive, and the state of all producers; see {@link LogTruncation}. No
     * append follows in the same term, so that a leader epoch and an offset still identify a batch.
     *
     * @param offset where a batch begins on every replica. 0 also removes the log start offset
     */
    record Truncate(long term, long offset) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.truncate(this);
        }
    }

    /** Keeps the records from {@code offset} on, inclusive, out of a mirror's compaction, so that they can be truncated. */
    record LimitCompaction(long term, long offset) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.limitCompaction(this);
        }
    }

    /** Changes the list of the segments that are in the bucket; see {@link ReplicaTiering}. */
    record ChangeRemote(long term, RemoteChange change) implements PartitionLogCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.changeRemote(this);
        }
    }
}
