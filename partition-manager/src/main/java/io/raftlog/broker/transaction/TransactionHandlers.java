package io.raftlog.broker.transaction;

import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Optional;

/**
 * What protocol fronts need for transactions.
 *
 * @param images has this node's copy of them
 */
public record TransactionHandlers(
        TransactionCommands commands, TransactionGate gate, LatestMetadata images, TransactionLimits limits) {
    /**
     * Refuses a new transactional id while the ids take twice their share of the heap, by this node's copy. Unused ids are
     * forgotten long before, so this needs a flood, or as many open transactions.
     */
    public Optional<Refusal> checkRoomFor(String id) {
        Transactions known = images.transactions();
        return known.bytes() < 2 * limits.maxIdBytes() || known.find(id).isPresent()
                ? Optional.empty()
                : Optional.of(
                        new Refusal(
                                ErrorCode.METADATA_UNAVAILABLE,
                                "transactional ids take " + known.bytes() + " bytes, twice transactional.ids.max.bytes",
                                "try again when unused ones are forgotten; see those that are in use: raftlog transaction list"));
    }
}
