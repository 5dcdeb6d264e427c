package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import java.util.Optional;

/**
 * The minimum that a replica's Raft log must contain, according to the replica's other files and the cluster's
 * metadata.
 *
 * <p>Immutable.
 *
 * @param restored the state machine's restored state; the Raft log need not have the entries that it includes
 * @param cleanShutdown the end of the log when the node was last stopped, if it was stopped cleanly
 * @param history what the cluster's metadata says about this replica
 */
record LogLowerBounds(
        DurableMarkContent mark,
        MachineContent restored,
        Optional<EntryPosition> cleanShutdown,
        ReplicaHistory history) {}
