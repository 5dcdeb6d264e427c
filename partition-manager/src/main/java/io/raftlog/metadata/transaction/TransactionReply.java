package io.raftlog.metadata.transaction;

import io.raftlog.protocol.Refusal;

/** The reply to a transaction change. */
public sealed interface TransactionReply {
    /** The producer may begin transactions with this identity. */
    record Begun(long producerId, short epoch) implements TransactionReply {}

    record Done() implements TransactionReply {}

    record Refused(Refusal refusal) implements TransactionReply {}
}
