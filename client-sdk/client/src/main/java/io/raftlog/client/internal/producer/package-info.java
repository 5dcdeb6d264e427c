/**
 * How records become acknowledged batches.
 *
 * <pre>
 *  RecordSender ─► PartitionBuffer ─► PartitionSender ◄──────────► NodeStreams
 *  memory budget   collects records   when and where to send       a ProduceStream per node;
 *                  into batches            ▲                       matches responses to batches
 *                                          ▼
 *                                     PartitionLane
 *                                     what may be sent, in which sequence,
 *                                     and what each response means
 *  └──── callers' threads ─────┘      └────────────────── the sender's loop ──────────────────┘
 * </pre>
 *
 * <p>Each partition has a buffer, a sender and a lane. Three rules keep records in order and free of duplicates. First,
 * a batch keeps its producer identity and sequence number as long as it may have been appended. Second, unacknowledged
 * batches are resent in order. Third, a batch with a new identity waits until all earlier batches have succeeded or
 * failed.
 */
@NullMarked
package io.raftlog.client.internal.producer;

import org.jspecify.annotations.NullMarked;
