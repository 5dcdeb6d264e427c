package io.raftlog.metadata;

import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.CreateTopic;
import java.util.UUID;

/** Injected bugs in the metadata state machine. */
public final class MetadataBugs {
    private MetadataBugs() {}

    /** Makes each replica use its own clock instead of the time in the command. */
    public static long ownTime(CreateTopic command) {
        return System.nanoTime();
    }

    /** Disables the detection of duplicate commands. */
    public static boolean alwaysNew(TransactionSenders senders, ChangeTransactions command) {
        return true;
    }

    /** Forgets that a topic was deleted. */
    public static boolean neverDeleted(MetadataDraft draft, UUID id) {
        return false;
    }
}
