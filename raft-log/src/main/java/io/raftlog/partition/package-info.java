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
 * <p>Consumers read only below the high watermark. Only the leader knows the offsets and sequences that it assigned
 * ahead of the commit. If a proposal fails, the leader drops this speculative state and starts again from the applied
 * state.
 */
@NullMarked
package io.raftlog.partition;

import org.jspecify.annotations.NullMarked;
