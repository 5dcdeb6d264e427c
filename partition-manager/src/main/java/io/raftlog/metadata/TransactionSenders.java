package io.raftlog.metadata;

import io.raftlog.metadata.v1.ChangeTransactions;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Deduplicates transaction commands by sender and sequence number. A command is retried if its reply is lost, and a
 * delayed duplicate could otherwise affect the producer's next transaction.
 *
 * <p>Confined to the apply thread of the metadata group.
 */
final class TransactionSenders {
    /** The number of senders that are remembered. Every node is one, and a new one after each restart. */
    private static final int MAX_SENDERS = 1_000;

    /** The highest sequence number of each sender, in least-recently-used order. */
    private final Map<Long, Long> last;

    TransactionSenders(Map<Long, Long> last) {
        this.last = new LinkedHashMap<>(last);
    }

    /** Records the command, and returns whether its sequence number is the sender's highest so far. */
    boolean isNew(ChangeTransactions command) {
        long before = last.getOrDefault(command.getSender(), 0L);
        last.remove(command.getSender());
        last.put(command.getSender(), Math.max(before, command.getNumber()));
        if (last.size() > MAX_SENDERS) {
            last.remove(last.keySet().iterator().next());
        }
        return command.getNumber() > before;
    }

    /**
     * Returns a copy of each sender's highest sequence number, with the least recently used sender first. A snapshot
     * must preserve this order, because it decides which sender is evicted next.
     */
    Map<Long, Long> all() {
        return new LinkedHashMap<>(last);
    }
}
