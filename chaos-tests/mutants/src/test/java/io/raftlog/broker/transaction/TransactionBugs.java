package io.raftlog.broker.transaction;

import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.TransactionEnd;
import java.util.concurrent.CompletableFuture;

/** Injected bugs in the transaction coordinator. */
public final class TransactionBugs {
    private TransactionBugs() {}

    /** Reports a marker as written without writing it. */
    public static CompletableFuture<AppendResult> notWritten(LocalPartition partition, TransactionEnd end) {
        return CompletableFuture.completedFuture(new AppendResult.Appended(0, false, 0));
    }
}
