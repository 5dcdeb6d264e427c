/**
 * A partition's files: segments, sparse indexes, recovery. This package does not depend on Raft and starts no threads.
 *
 * <pre>
 *  partition directory
 *    00000000000000000000.log         offsets 0..4710: record batches as producers sent them, one after the other
 *    00000000000000000000.index       8 bytes an entry: last offset of a batch - base | position of its first byte
 *    00000000000000000000.timeindex   12 bytes an entry: largest timestamp so far | last offset of its batch - base
 *    00000000000000000000.txnindex    34 bytes an entry: an aborted transaction whose marker is here; absent if none
 *    00000000000000000000.checksum    one CRC of these three indexes; they are rebuilt if it does not match
 *    00000000000000004711.log         the active segment, from offset 4711 on; its indexes are in memory
 *    first.segment                    base offset of the first segment, to detect the loss of that segment
 * </pre>
 *
 * Except for the checksum, names, layout and the meaning of each index entry are Kafka's, so Kafka's dump tool reads and checks these files. A
 * segment's first batch has no entry in the offset index.
 *
 * <p>The marker of a transaction also says where the transaction began, see {@link
 * io.raftlog.record.TransactionMarker}. So each index can be rebuilt from its log file.
 *
 * <p>What is durable, and when:
 *
 * <ul>
 *   <li>{@code append} writes to the active log file; {@code flush} forces it. Nothing else is forced on that path.
 *   <li>A roll forces the old log file, then writes its indexes whole (temporary file, force, rename), then creates the
 *       new log file and syncs the directory. So only the last segment can be torn. Opening the log checks the CRC of
 *       each batch in that segment, except for the batches that a checkpoint records as durable.
 *   <li>Segments are deleted by unlinking them, one directory sync each, after {@code first.segment} was updated. So
 *       after a crash the log is contiguous and begins no later than that file says. Readers keep an unlinked file open
 *       until they are done, so unlike Kafka the log needs no renaming and no delayed deletion.
 *   <li>A failed write or force is final for the open log. A retry could succeed although the data is not on disk.
 * </ul>
 *
 * <p>Readers take an immutable {@link io.raftlog.log.LogView} and read nothing beyond it. Bytes within a view change
 * only after a truncation. Each view carries the number of truncations so far. If that number changes during a read,
 * the reader retries.
 */
@NullMarked
package io.raftlog.log;

import org.jspecify.annotations.NullMarked;
