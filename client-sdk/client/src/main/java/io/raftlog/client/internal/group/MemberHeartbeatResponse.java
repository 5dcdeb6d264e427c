package io.raftlog.client.internal.group;

import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The coordinator's response to a heartbeat.
 *
 * <p>Immutable.
 *
 * @param assignment all partitions that the member may read from now on, with their topics' names; empty if unchanged
 */
public record MemberHeartbeatResponse(int epoch, Duration interval, Optional<Map<PartitionId, String>> assignment) {
    public MemberHeartbeatResponse {
        assignment = assignment.map(Map::copyOf);
    }
}
