package io.raftlog.raft.gate;

import java.util.List;

/** The start gate's decision about a replica. */
sealed interface GateVerdict {
    /** The replica is intact. */
    record Open() implements GateVerdict {}

    /**
     * The replica has lost no durable entry, but torn writes or a lost rename must be repaired before it is opened.
     *
     * @param what a description of the repairs, for the node's log
     */
    record OpenAfterRepair(List<RepairStep> steps, String what) implements GateVerdict {
        public OpenAfterRepair {
            steps = List.copyOf(steps);
        }
    }

    /** The replica may have lost acknowledged entries, so it must not vote. */
    record Quarantine(String reason) implements GateVerdict {}
}
