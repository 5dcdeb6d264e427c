/**
 * Backs up a cluster to a folder or a bucket, and restores it from there or from the bucket of tiered topics. Each of these laws has one
 * place that all paths go through:
 *
 * <ol>
 *   <li>A backup has every record that was readable at its moment, or its manifest says that it may not. Records enter a backup only through
 *       {@link io.raftlog.tools.backup.PartitionCopy}, which shares earlier files only if their {@link io.raftlog.tools.backup.Witnesses} hold.
 *   <li>A restore that succeeds has all that its source holds. If that is several histories, {@link
 *       io.raftlog.tools.backup.PartitionHistories} returns them all, and the operator chooses.
 *   <li>No manifest is trusted without its checksum ({@link io.raftlog.tools.backup.Manifest#parse}). One from before checksums can be
 *       restored, with a warning, but no later backup builds on it.
 *   <li>Nothing is deleted before its successor was read back: a checkpoint by {@link io.raftlog.tools.backup.NewBackup#complete}, and a
 *       backup by {@link io.raftlog.tools.backup.Pruning}.
 * </ol>
 */
@NullMarked
package io.raftlog.tools.backup;

import org.jspecify.annotations.NullMarked;
