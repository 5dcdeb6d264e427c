package io.raftlog.broker.storage;

import io.raftlog.broker.cluster.KnownNodes;
import io.raftlog.metadata.FoundingId;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/** The replacements of the founding's mutants. */
public final class FoundingBugs {
    private FoundingBugs() {}

    public static Optional<UUID> none(KnownNodes nodes) {
        return Optional.empty();
    }

    public static boolean anyId(Founding founding, FoundingId computed) throws IOException {
        founding.adopt(computed);
        return true;
    }
}
