/** Takes checkpoints of state machines, and purges the Raft entries that the checkpoints include. */
@NullMarked
package io.raftlog.raft.checkpoint;

import org.jspecify.annotations.NullMarked;
