package io.raftlog.metadata;

import io.raftlog.metadata.v1.ChangeTransactions;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The last command to the coordinator of transactions from each sender. A command without an answer is proposed again, and
 * its first copy may still arrive, when the producer has gone on to its next transaction.
 *
 * <p>Confined to the apply thread of the metadata group.
 */
final class TransactionSenders {
    /** Each start of a node is one more. */
    private static final int MOST_REMEMBERED = 50;

    /** Numbers by sender; those heard last come last. */
    private final Map<Long, Long> last;

    TransactionSenders(Map<Long, Long> last) {
        this.last = new LinkedHashMap<>(last);
    }

    /** Whether the command is later than all before from this sender. It is remembered. */
    boolean isNew(ChangeTransactions command) {
        long before = last.getOrDefault(command.getSender(), 0L);
        last.remove(command.getSender());
        last.put(command.getSender(), Math.max(before, command.getNumber()));
        if (last.size() > MOST_REMEMBERED) {
            last.remove(last.keySet().iterator().next());
        }
        return command.getNumber() > before;
    }

    /** In an order that has to be kept. */
    Map<Long, Long> all() {
        return new LinkedHashMap<>(last);
    }
}
