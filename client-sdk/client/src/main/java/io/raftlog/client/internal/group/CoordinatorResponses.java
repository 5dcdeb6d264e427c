package io.raftlog.client.internal.group;

import io.raftlog.client.internal.group.CoordinatorClient.CommittedOffset;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.Assignment;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.CommittedPartition;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.Transaction;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decodes the coordinator's responses. An invalid response is rejected as a whole, with an {@link
 * IllegalArgumentException}.
 */
final class CoordinatorResponses {
    /** The shortest heartbeat interval that a node can be configured with. */
    private static final Duration MIN_INTERVAL = Duration.ofMillis(10);

    /** The longest heartbeat interval that a node can be configured with. */
    private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

    private static final long NO_OFFSET = -1;

    private CoordinatorResponses() {}

    static MemberHeartbeatResponse heartbeat(MemberHeartbeat heartbeat, GroupHeartbeatResponse response) {
        if (heartbeat.isLeave()) {
            return new MemberHeartbeatResponse(heartbeat.epoch(), MAX_INTERVAL, Optional.empty());
        }
        // Epochs of 0 and below are reserved: in a heartbeat they mean join or leave.
        if (response.getMemberEpoch() <= MemberHeartbeat.JOIN) {
            throw new IllegalArgumentException("invalid member epoch " + response.getMemberEpoch());
        }
        return new MemberHeartbeatResponse(
                response.getMemberEpoch(),
                interval(response),
                response.hasAssignment() ? Optional.of(assignment(response.getAssignment())) : Optional.empty());
    }

    private static Duration interval(GroupHeartbeatResponse response) {
        int interval = response.getHeartbeatIntervalMs();
        if (interval < 1 || interval >= response.getSessionTimeoutMs()) {
            throw new IllegalArgumentException("invalid heartbeat interval of " + interval
                    + " ms for a session timeout of " + response.getSessionTimeoutMs() + " ms");
        }
        Duration requested = Duration.ofMillis(interval);
        return requested.compareTo(MIN_INTERVAL) < 0
                ? MIN_INTERVAL
                : requested.compareTo(MAX_INTERVAL) > 0 ? MAX_INTERVAL : requested;
    }

    /** Maps each assigned partition to its topic's name. The name is empty if the topic was just deleted. */
    private static Map<PartitionId, String> assignment(Assignment assignment) {
        Map<PartitionId, String> partitions = new HashMap<>();
        for (AssignedTopic topic : assignment.getTopicsList()) {
            String name = topic.getName();
            if (!name.isEmpty() && !Names.isName(name)) {
                throw new IllegalArgumentException("an invalid topic name of " + name.length() + " characters");
            }
            for (int partition : topic.getPartitionsList()) {
                String other = partitions.put(
                        new PartitionId(ByteStrings.uuid(topic.getTopicId()), partition), topic.getName());
                if (other != null && !other.equals(name)) {
                    throw new IllegalArgumentException("topics " + other + " and " + name + " have the same id");
                }
            }
        }
        return partitions;
    }

    /** The partitions whose offsets were not committed, with the reason. */
    static Map<PartitionId, Failure> refusals(Set<PartitionId> requested, CommitOffsetsResponse response) {
        Map<PartitionId, Failure> refused = new HashMap<>();
        Set<PartitionId> returned = new HashSet<>();
        for (CommittedPartition each : response.getPartitionsList()) {
            PartitionId partition = ClientWire.decode(each.getPartition());
            returned.add(partition);
            if (each.hasError()) {
                refused.put(partition, ClientWire.decode(each.getError()));
            }
        }
        requireSame(requested, returned);
        return refused;
    }

    /**
     * Decodes the committed offsets.
     *
     * @throws CallFailedException if the response has no valid offset for one of the partitions
     */
    static Map<PartitionId, CommittedOffset> offsets(Set<PartitionId> requested, FetchOffsetsResponse response) {
        Map<PartitionId, CommittedOffset> offsets = new HashMap<>();
        for (FetchedOffset each : response.getPartitionsList()) {
            if (each.hasError()) {
                throw new CallFailedException(ClientWire.decode(each.getError()));
            }
            CommittedOffset offset = new CommittedOffset(offset(each.getOffset()), each.getAddedSince());
            CommittedOffset other = offsets.put(ClientWire.decode(each.getPartition()), offset);
            if (other != null && !other.equals(offset)) {
                throw new IllegalArgumentException("two offsets for one partition");
            }
        }
        requireSame(requested, offsets.keySet());
        return offsets;
    }

    static ProducerIdentity transaction(Transaction begun) {
        int epoch = begun.getProducerEpoch();
        if (begun.getProducerId() < 0 || epoch < 0 || epoch > Short.MAX_VALUE) {
            throw new IllegalArgumentException("invalid producer id " + begun.getProducerId() + " or epoch " + epoch);
        }
        if (begun.getTransactionalId().isEmpty()) {
            throw new IllegalArgumentException("the transactional id is missing");
        }
        return new ProducerIdentity(begun.getProducerId(), (short) epoch, begun.getTransactionalId());
    }

    private static Optional<Long> offset(long offset) {
        if (offset < NO_OFFSET) {
            throw new IllegalArgumentException("invalid committed offset " + offset);
        }
        return offset == NO_OFFSET ? Optional.empty() : Optional.of(offset);
    }

    /**
     * Throws unless the response covers exactly the requested partitions. The result for an omitted partition would be
     * unknown.
     */
    private static void requireSame(Set<PartitionId> requested, Set<PartitionId> returned) {
        if (!requested.equals(returned)) {
            throw new IllegalArgumentException("requested " + requested.size() + " partitions, got a response for "
                    + returned.size() + "; the partitions do not match");
        }
    }
}
