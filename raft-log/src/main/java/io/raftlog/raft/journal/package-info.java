/**
 * The Raft logs of a node, and the write-ahead journal that lets them share one fsync.
 *
 * <p>A {@link io.raftlog.raft.journal.ReplicaLog} is in memory. Its durable state is a
 * {@link io.raftlog.raft.journal.SavedLog} in the group's directory, plus the later records of a
 * {@link io.raftlog.raft.journal.Journal}. {@link io.raftlog.raft.journal.JournalRecovery} joins the two after a crash.
 */
@NullMarked
package io.raftlog.raft.journal;

import org.jspecify.annotations.NullMarked;
