/**
 * Failure detection and failover: which nodes are suspected, and who takes over the groups that they led.
 *
 * <pre>
 *  heartbeats ─► PeerHeartbeats (one per node) ─► FailureDetector ─► FailoverElection (one per suspected node)
 *                                                     ▲  │         │ pre-vote requests, elections
 *                                               ticks │  ▼         ▼
 *                                                  Liveness ═► PeerLinks (Raft port), Replicas (Raft)
 * </pre>
 *
 * PeerHeartbeats, FailoverElection and FailureDetector use no clock, thread or network. Liveness drives them and
 * performs the I/O.
 */
@NullMarked
package io.raftlog.broker.cluster.liveness;

import org.jspecify.annotations.NullMarked;
