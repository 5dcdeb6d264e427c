/**
 * The pages Faults and Verify. Only {@code raftlog console} has them, and only for a local cluster.
 *
 * <pre>
 * FaultsPage ──► NodeFaults ──► LocalCluster: signals and starts
 *     └────────► WriterRun ──► Workload: the demo's writer and its read-back check
 *                    └───────► AckTimeline: rate, pauses, and the changes of the nodes' processes
 * </pre>
 */
@NullMarked
package io.raftlog.tools.console.faults;

import org.jspecify.annotations.NullMarked;
