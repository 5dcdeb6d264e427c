/** The Raft page. {@link io.raftlog.tools.console.raft.RaftPicture} is pure, and other pages embed it too. */
@NullMarked
package io.raftlog.tools.console.raft;

import org.jspecify.annotations.NullMarked;
