package io.raftlog.metadata;

import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.CreateTopic;
import java.util.UUID;

/** Bugs of the cluster's metadata. */
public final class MetadataBugs {
    private MetadataBugs() {}

    /** Makes each replica use its own clock instead of the time in the command. */
    public static long ownTime(CreateTopic command) {
        return System.nanoTime();
    }

    /** Treats every copy of a command as the first. */
    public static boolean alwaysNew(TransactionSenders senders, ChangeTransactions command) {
        return true;
    }

    /** Forgets that a topic was deleted. */
    public static boolean neverThere(MetadataDraft draft, UUID id) {
        return false;
    }
}
