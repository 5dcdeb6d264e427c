package io.raftlog.raft.gate;

import java.util.List;

/** Injected bugs in the start gate, which checks a replica's Raft log before the replica may vote. */
public final class GateBugs {
    private GateBugs() {}

    /**
     * Ignores the files that record the length of the Raft log, so that any truncation is mistaken for a torn write.
     */
    public static List<?> noClaims(GateDecision decision) {
        return List.of();
    }
}
