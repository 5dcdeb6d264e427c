/**
 * The queues of a partition (share groups, KIP-932), without I/O. {@link io.raftlog.partition.queue.QueueState} is replicated,
 * and {@link io.raftlog.partition.queue.LedQueue} decides on the leader how it changes. See {@code docs/design/queues.md}.
 */
@NullMarked
package io.raftlog.partition.queue;

import org.jspecify.annotations.NullMarked;
