package io.raftlog.broker.transaction;

import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.transaction.OwnedBytes;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap of transactional ids and open transactions, in total and to each {@link UserShare}. Every refusal is
 * retriable, because eviction and timeouts free the memory. The checks read a node's copy of the transactions, so commands
 * in flight can exceed a limit.
 */
public final class TransactionCapacity {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionCapacity.class);

    private TransactionCapacity() {}

    /**
     * Refuses a new transactional id once all ids together take twice their limit. Eviction of unused ids starts at the
     * limit, so this happens only if ids are created faster than they are evicted, or if too many transactions are open.
     */
    static Optional<Refusal> checkId(Transactions transactions, TransactionLimits limits, String id, String owner) {
        long limit = 2 * limits.maxIdBytes();
        String hint = "retry after unused ids have been evicted; see the ids in use: raftlog transaction list";
        if (transactions.find(id).isPresent()) {
            return Optional.empty();
        } else if (transactions.bytes() >= limit) {
            return refusal(
                    "transactional ids take " + transactions.bytes() + " bytes, twice transactional.ids.max.bytes",
                    hint);
        }
        return transactions.idBytes().hasReachedShare(owner, limit)
                ? shareRefusal("transactional ids", owner, hint)
                : Optional.empty();
    }

    /** Checks a command that opens a transaction, or adds to one. */
    public static Optional<Refusal> checkEnlist(
            Transactions transactions, TransactionLimits limits, TransactionChange enlist) {
        String hint = "retry after some have ended; see them: raftlog transaction list";
        boolean addsPartitions = enlist.getEnlist().getPartitionsCount() > 0;
        if (addsPartitions && transactions.partitionBytes() > limits.maxIdBytes()) {
            return refusal("the partitions of open transactions take more heap than transactional.ids.max.bytes", hint);
        }
        return transactions
                .find(enlist.getId())
                .filter(current -> addsPartitions || !current.phase().unfinished())
                .map(Transaction::owner)
                .filter(owner -> transactions.unfinishedBytes().hasReachedShare(owner, limits.maxIdBytes()))
                .flatMap(owner -> shareRefusal("open transactions", owner, hint));
    }

    /** The higher of the pressures on ids and on open transactions. Eviction keeps the first low. */
    public static BudgetPressure pressure(Transactions transactions, TransactionLimits limits) {
        BudgetPressure ids = pressure(transactions.idBytes(), 2 * limits.maxIdBytes());
        BudgetPressure open = pressure(transactions.unfinishedBytes(), limits.maxIdBytes());
        return ids.ratio() > open.ratio() ? ids : open;
    }

    private static BudgetPressure pressure(OwnedBytes bytes, long limit) {
        return BudgetPressure.of(
                HeapShare.TRANSACTIONS.label(),
                limit,
                bytes.total(),
                bytes.byOwner(),
                "raise transactional.ids.max.bytes or the heap; see the transactions: raftlog transaction list");
    }

    /** Names the owner only in the log, because the caller may be another user. */
    private static Optional<Refusal> shareRefusal(String what, String owner, String hint) {
        String message = "the " + what + " of this id's owner have reached their share of transactional.ids.max.bytes";
        LOG.warn("{}; the owner is {}; {}", message, Names.printable(owner), hint);
        return Optional.of(new Refusal(ErrorCode.METADATA_UNAVAILABLE, message, hint));
    }

    /** Also logs the refusal, because Kafka's responses to these requests have no field for the reason. */
    private static Optional<Refusal> refusal(String message, String hint) {
        LOG.warn("{}; {}", message, hint);
        return Optional.of(new Refusal(ErrorCode.METADATA_UNAVAILABLE, message, hint));
    }
}
