/**
 * Gives each replica one owner. All that reads and changes a replica's term, vote, role, members and indexes runs as a step of its {@link
 * io.raftlog.raft.owner.OwnedReplica}, so no two of those overlap. Ratis' threads for a replica do not run.
 */
@NullMarked
package io.raftlog.raft.owner;

import org.jspecify.annotations.NullMarked;
