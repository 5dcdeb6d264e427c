/**
 * Faults that can be injected into a local cluster and healed.
 *
 * <pre>
 * Fault ──► Testbed ──► LocalCluster      signals, restarts, damaged files
 *                  ├──► ProxiedNetwork    cuts, delays, broken connections
 *                  └──► NodeDisks         full disks, power cuts, where supported
 * </pre>
 */
@NullMarked
package io.raftlog.fault;

import org.jspecify.annotations.NullMarked;
