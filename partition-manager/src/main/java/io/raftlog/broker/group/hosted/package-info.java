/**
 * Kafka's group coordinator, hosted on the metadata group. Comments in this package call Kafka's coordinator code "the
 * Kafka library" or "the library". Other packages use only {@link io.raftlog.broker.group.hosted.HostedGroups} and
 * {@link io.raftlog.broker.group.hosted.KafkaGroups}.
 *
 * <pre>
 *   GroupCoordinator ─► HostedGroups ─► CoordinatorEpoch ─► Kafka's CoordinatorRuntime ─► GroupShard ─► Kafka's GroupCoordinatorShard
 *                       (one per node)  (one per term as              │            └ notes: history, resets
 *                                        leader)                      ▼
 *                                                       GroupLogPartition ─► GroupLog (metadata group)
 * </pre>
 */
@NullMarked
package io.raftlog.broker.group.hosted;

import org.jspecify.annotations.NullMarked;
