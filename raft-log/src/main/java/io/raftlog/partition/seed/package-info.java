/**
 * Seeding: copies the files of one replica to another that cannot catch up through the Raft log, because it is new, was
 * wiped, or needs entries that were purged.
 *
 * <pre>
 *   source                                        the replica to be seeded
 *   SeedOffer: checkpoint and segments, pinned    ReplicaSeeding: called by Ratis repeatedly, until ready
 *     └ SeedReader: chunks with CRCs     ──►        └ SeedDownload ─► UUID.seed/ ─ SeedInstallation ─► UUID/
 * </pre>
 *
 * <p>The offered files are a snapshot as of a checkpoint and never change, so they are sent byte for byte. Received
 * files survive a restart of either side; those that differ from the source are downloaded again.
 */
@NullMarked
package io.raftlog.partition.seed;

import org.jspecify.annotations.NullMarked;
