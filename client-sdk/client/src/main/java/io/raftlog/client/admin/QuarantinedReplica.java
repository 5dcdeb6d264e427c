package io.raftlog.client.admin;

import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.util.Optional;

/**
 * A replica that its node does not open, because its files are damaged or have lost entries.
 *
 * <p>Immutable.
 *
 * @param topicPartition the partition by topic name; empty if the client does not know the topic id
 * @param reason which file is affected, and what is wrong with it
 */
@Unstable
public record QuarantinedReplica(PartitionId partition, Optional<TopicPartition> topicPartition, String reason) {}
