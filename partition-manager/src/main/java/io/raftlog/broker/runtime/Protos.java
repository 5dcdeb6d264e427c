package io.raftlog.broker.runtime;

import com.google.protobuf.ByteString;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.Leader;
import java.util.Optional;
import java.util.UUID;

/** Converts the values that many protobuf messages share. An invalid value throws {@link RequestException}. */
public final class Protos {
    private Protos() {}

    /** @param field the name of the field, for the error message */
    public static UUID uuid(String field, ByteString bytes) {
        try {
            return ByteStrings.uuid(bytes);
        } catch (IllegalArgumentException e) {
            throw RequestException.invalid(field + ": " + e.getMessage());
        }
    }

    public static PartitionId partitionId(io.raftlog.protocol.v1.PartitionId message) {
        try {
            return new PartitionId(uuid("topic_id", message.getTopicId()), message.getPartition());
        } catch (IllegalArgumentException e) {
            throw RequestException.invalid(String.valueOf(e.getMessage()));
        }
    }

    public static io.raftlog.protocol.v1.PartitionId partitionId(PartitionId id) {
        return io.raftlog.protocol.v1.PartitionId.newBuilder()
                .setTopicId(ByteStrings.of(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    public static Error error(Refusal refusal) {
        return Error.newBuilder()
                .setCode(refusal.code().id())
                .setMessage(refusal.message())
                .setHint(refusal.hint())
                .build();
    }

    public static Error error(RequestException failure) {
        Error.Builder error = error(failure.refusal()).toBuilder();
        failure.leader()
                .ifPresent(leader -> error.setLeader(Leader.newBuilder()
                        .setNodeId(leader.nodeId())
                        .setHost(leader.address().host())
                        .setPort(leader.address().port())
                        .setLeaderEpoch(leader.leaderEpoch())));
        return error.build();
    }

    /** Converts an error that another node returned into an exception. */
    public static RequestException exception(Error error) {
        Leader leader = error.getLeader();
        return new RequestException(
                new Refusal(
                        ErrorCode.ofId(error.getCode()).orElse(ErrorCode.INTERNAL),
                        error.getMessage(),
                        error.getHint()),
                error.hasLeader()
                        ? Optional.of(new LeaderRedirect(
                                leader.getNodeId(),
                                new NodeAddress(leader.getHost(), leader.getPort()),
                                leader.getLeaderEpoch()))
                        : Optional.empty());
    }
}
