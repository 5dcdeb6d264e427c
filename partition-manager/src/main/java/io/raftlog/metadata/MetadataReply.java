package io.raftlog.metadata;

import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.protocol.Refusal;
import java.util.List;

/**
 * The reply to a command.
 *
 * <p>Immutable.
 */
public sealed interface MetadataReply {
    /** The change is committed. Images of this version and later ones contain it. */
    record Done(long version) implements MetadataReply {}

    /** @param end the end of the block of ids, exclusive */
    record ProducerIds(long first, long end) implements MetadataReply {}

    /** @param offset the end offset of the group log */
    record GroupLogEnd(long offset) implements MetadataReply {}

    /** One reply for each transaction change, in the order of the changes. */
    record Transactions(List<TransactionReply> replies) implements MetadataReply {
        public Transactions {
            replies = List.copyOf(replies);
        }
    }

    /** The change was not made and never will be. */
    record Refused(Refusal refusal) implements MetadataReply {}
}
