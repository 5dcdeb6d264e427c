/**
 * Searches for histories in which a cluster of real nodes loses, hides or falsifies an acknowledged record.
 *
 * <pre>
 * Histories ─► History ─► HistoryRun ─► Clients, Operator ─► Machines: nodes, their Volumes, the Network
 *                             ├─► Backups, TieredRestores ─► Command ─► Spare: the cluster that takes restores
 *                             ├─► Drills, Foundings: clones, and second clusters with the same name
 *                             └─► Ledger ◄─ what clients saw, and what BatchScanner finds on the volumes
 * </pre>
 */
@NullMarked
package io.raftlog.tools.search;

import org.jspecify.annotations.NullMarked;
