package io.raftlog.raft.gate;

import io.raftlog.raft.journal.SavedLog;
import java.util.Optional;

/** The start gate's decision about a replica. */
sealed interface GateVerdict {

    /**
     * The replica has lost no durable entry.
     *
     * @param log the Raft log to open, which must be saved first
     * @param repair what was dropped from it, for the node's log; empty if nothing was
     */
    record Open(SavedLog log, Optional<String> repair) implements GateVerdict {}

    /** The replica may have lost acknowledged entries, so it must not vote. */
    record Quarantine(String reason) implements GateVerdict {}
}
