/**
 * Changes the class files of Ratis when raftlog is built. {@link io.raftlog.raft.patch.RatisChanges} lists the changes. Only {@link
 * io.raftlog.raft.patch.Hooks} runs in a node.
 */
@NullMarked
package io.raftlog.raft.patch;

import org.jspecify.annotations.NullMarked;
