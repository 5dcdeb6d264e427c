/**
 * Maintains the membership in a consumer group, and tracks which offsets may be committed.
 *
 * <pre>
 *  consumer's thread                              the session's loop
 *    takes changes  ◄── assigned, revoked, lost ──  GroupSession ── heartbeats ──► CoordinatorClient
 *    confirms       ── released ──────────────────►  └ GroupSessionState: partitions held, next heartbeat
 * </pre>
 *
 * <p>The member owns a revoked partition until the consumer has released it. Until then, the coordinator accepts the
 * member's commits for that partition, and no other member reads it. Partitions that are not revoked are read without
 * interruption.
 */
@NullMarked
package io.raftlog.client.internal.group;

import org.jspecify.annotations.NullMarked;
