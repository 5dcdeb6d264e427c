package io.raftlog.metadata.transaction;

import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Set;

/**
 * A command to the coordinator of transactions. The proposer sets times and producer ids, so that every replica decides
 * the same.
 *
 * <p>Immutable.
 */
public sealed interface TransactionCommand {
    /** The transactional id; empty if the command is for several. */
    default String id() {
        return "";
    }

    /**
     * A producer starts with a transactional id: earlier ones are fenced, and their open transaction is aborted.
     *
     * @param newProducerId never used before; taken if the id is new, or the epochs of its producer id are used up
     * @param producerId what the producer had before, if it asks for a new epoch of its own; else -1, as for the epoch
     */
    record Begin(String id, int timeoutMs, long newProducerId, long producerId, short epoch, long nowMs)
            implements TransactionCommand {}

    /**
     * The transaction is about to write to partitions, or to commit offsets. It begins with the first of these.
     *
     * @param partitions all must exist
     */
    record Enlist(String id, long producerId, short epoch, Set<PartitionId> partitions, boolean offsets, long nowMs)
            implements TransactionCommand {
        public Enlist {
            partitions = Set.copyOf(partitions);
        }
    }

    /** The producer ends its transaction, and keeps its epoch (KIP-98). */
    record Decide(String id, long producerId, short epoch, boolean commit, long nowMs) implements TransactionCommand {}

    /**
     * The producer ends its transaction, and gets an epoch of its own for the next one (KIP-890). Each transaction is
     * ended once: a second copy is answered as the first, or refused.
     *
     * @param newProducerId never used before; taken if the epochs of its producer id are used up. -1 if the epoch is not
     *     the {@linkplain Transaction#isLast last}
     */
    record End(String id, long producerId, short epoch, boolean commit, long newProducerId, long nowMs)
            implements TransactionCommand {}

    /**
     * Markers of a decided transaction are written.
     *
     * @param offsets whether its committed offsets are settled
     */
    record Finished(String id, long number, Set<PartitionId> partitions, boolean offsets)
            implements TransactionCommand {
        public Finished {
            partitions = Set.copyOf(partitions);
        }
    }

    /** Aborts the transaction with this number, if it is still open. The proposer has measured its time. */
    record TimeOut(String id, long number, long nowMs) implements TransactionCommand {}

    /**
     * Forgets the transactional ids of these producers, unless their transaction has not ended.
     *
     * @param unusedSinceMs ids that were changed after this time stay
     */
    record Forget(List<Long> producerIds, long unusedSinceMs) implements TransactionCommand {
        public Forget {
            producerIds = List.copyOf(producerIds);
        }
    }
}
