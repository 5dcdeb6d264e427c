package io.raftlog.raft.gate;

import java.util.List;

/** The start gate's decision about a replica. */
sealed interface GateVerdict {

    /**
     * The replica has lost no durable entry.
     *
     * @param steps what must be written before it is opened
     * @param repairs descriptions of the steps that repair a torn write or a damaged file, for the node's log
     */
    record Open(List<RepairStep> steps, List<String> repairs) implements GateVerdict {
        public Open {
            steps = List.copyOf(steps);
            repairs = List.copyOf(repairs);
        }
    }

    /** The replica may have lost acknowledged entries, so it must not vote. */
    record Quarantine(String reason) implements GateVerdict {}
}
