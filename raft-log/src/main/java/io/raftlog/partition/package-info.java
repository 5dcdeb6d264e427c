/**
 * A partition's replicated state machine over its log, and the leader's side of appending.
 *
 * <pre>
 *                     on the leader                      on every replica
 *  append ─► PartitionLeader ─► proposed ─► PartitionStateMachine.write, flush ─► WriteQueue ─► PartitionLog
 *            offset and sequence,             entered the Raft log: its bytes go to disk
 *            decided ahead of commit                         │
 *                                                            ▼ a majority has them
 *  result ◄─────────────────────────────── PartitionStateMachine.apply ─► AppliedCommands: the PartitionState
 *  fetch  ◄─ PartitionReplica ◄─ HighWatermark ◄─────────────┘
 * </pre>
 *
 * <p>Consumers read only below the high watermark. Decisions ahead of the commit are known to the leader alone: if a
 * proposal fails, it drops them and starts again from the applied state.
 */
@NullMarked
package io.raftlog.partition;

import org.jspecify.annotations.NullMarked;
