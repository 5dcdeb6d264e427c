package io.raftlog.metadata;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Map;

/**
 * A snapshot of the metadata state at one position of the Raft log.
 *
 * <p>Immutable.
 *
 * @param applied the last entry that it includes
 * @param transactionSenders the state with which {@link TransactionSenders} deduplicates transaction commands
 */
record MetadataSnapshot(
        EntryPosition applied,
        MetadataImage image,
        GroupLogImage groups,
        List<Transaction> transactions,
        Map<Long, Long> transactionSenders) {
    MetadataSnapshot {
        transactions = List.copyOf(transactions);
    }

    /** The part of the state that observers have too. */
    MetadataSnapshot withoutGroupRecords() {
        return new MetadataSnapshot(
                applied, image, new GroupLogImage(groups.epoch(), 0, List.of()), transactions, transactionSenders);
    }

    /** Creates a snapshot without transactions. */
    MetadataSnapshot(EntryPosition applied, MetadataImage image, GroupLogImage groups) {
        this(applied, image, groups, List.of(), Map.of());
    }
}
