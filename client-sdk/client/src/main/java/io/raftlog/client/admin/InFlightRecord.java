package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.time.Duration;

/**
 * The oldest record of a partition that a member is processing.
 *
 * <p>Immutable.
 *
 * @param since the record's processing time so far, as of the member's last heartbeat
 */
public record InFlightRecord(TopicPartition partition, long offset, Duration since) {}
