/**
 * Injects faults into a cluster while clients use it, records their operations, and checks the history.
 *
 * <pre>
 * Schedule ──► Nemesis ──► faults                    one seed decides kind, node, time and duration of each fault,
 *                 │                                  relative to the observed state of the cluster
 * Workload: producers, consumers, and the like ──► HistoryRecorder ──► checker ─┐
 * nodes' logs ──► what no fault explains ───────────────┘                       │
 * Afterward: heal all, restart all, read all, compare replicas' files ──────────┴─► VerifyResult ──► ReportFolder
 * </pre>
 */
@NullMarked
package io.raftlog.verify;

import org.jspecify.annotations.NullMarked;
