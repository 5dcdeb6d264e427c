package io.raftlog.metadata;

import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.CreateTopic;
import java.util.Map;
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

    /** Treats all commands of the group log as unnecessary for observers. */
    public static boolean withoutEpochs(Command command) {
        return !command.hasBarrier() && !command.hasAppendGroupRecords() && !command.hasOpenGroupLog();
    }

    /** Forgets the senders of transaction commands. */
    public static Map<Long, Long> noSenders(MetadataState state) {
        return Map.of();
    }

    /** Forgets that a topic was deleted. */
    public static boolean neverDeleted(MetadataDraft draft, UUID id) {
        return false;
    }
}
