package io.raftlog.broker.listener.peer;

import io.raftlog.broker.api.MetadataQuorum;
import io.raftlog.broker.cluster.liveness.PeerLinks;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.cluster.liveness.ReportedLeaders;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.DescribeQuorumResponse;
import io.raftlog.protocol.v1.Heartbeat;
import io.raftlog.protocol.v1.Leadership;
import io.raftlog.protocol.v1.PreVote;
import io.raftlog.protocol.v1.RequestPreVotesRequest;
import io.raftlog.protocol.v1.RequestPreVotesResponse;
import io.raftlog.raft.EntryPosition;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts heartbeats and pre-votes to and from their protobuf messages. */
final class PeerWire {
    private PeerWire() {}

    /**
     * @param lastReported the partitions in the previous heartbeat of this stream, with their epochs; null for the
     *     first one
     */
    static Heartbeat encode(PeerLinks.Beat beat, int nodeId, @Nullable Map<PartitionId, Integer> lastReported) {
        Map<PartitionId, Integer> now = beat.leads().epochs();
        Map<PartitionId, Integer> before = lastReported == null ? Map.of() : lastReported;
        Heartbeat.Builder encoded = Heartbeat.newBuilder()
                .setNodeId(nodeId)
                .setIncarnation(beat.incarnation())
                .setTakesNoRecords(beat.takesNoRecords())
                .setTimeMs(beat.timeMs())
                .setMetadataVersion(beat.metadataVersion())
                .setAllLeaderships(lastReported == null)
                .setKafkaAddress(beat.kafkaAddress().map(NodeAddress::toString).orElse(""))
                .setNewestLevel(beat.newestLevel());
        if (!now.equals(before)) {
            now.forEach((partition, epoch) -> {
                if (!epoch.equals(before.get(partition))) {
                    encoded.addLeaderships(leadership(partition, epoch));
                }
            });
            before.keySet().stream()
                    .filter(partition -> !now.containsKey(partition))
                    .forEach(partition -> encoded.addLeaderships(leadership(partition, 0)));
        }
        return encoded.build();
    }

    private static Leadership leadership(PartitionId partition, int epoch) {
        return Leadership.newBuilder()
                .setPartitionId(ByteStrings.of(partition.asUuid()))
                .setEpoch(epoch)
                .build();
    }

    static PeerLinks.Beat decode(Heartbeat beat) {
        return new PeerLinks.Beat(
                beat.getIncarnation(),
                beat.getTakesNoRecords(),
                beat.getTimeMs(),
                beat.getMetadataVersion(),
                new ReportedLeaders.Report(
                        beat.getAllLeaderships(),
                        beat.getLeadershipsList().stream()
                                .collect(Collectors.toMap(
                                        leadership -> PartitionId.fromUuid(
                                                Protos.uuid("partition_id", leadership.getPartitionId())),
                                        Leadership::getEpoch,
                                        (first, second) -> second))),
                beat.getKafkaAddress().isEmpty()
                        ? Optional.empty()
                        : Optional.of(NodeAddress.parse(beat.getKafkaAddress())),
                Math.max(1, beat.getNewestLevel()));
    }

    static RequestPreVotesRequest encode(PreVoteRequest request, String clusterId) {
        return RequestPreVotesRequest.newBuilder()
                .setClusterId(clusterId)
                .setNodeId(request.candidate())
                .setSuspectId(request.suspectId())
                .addAllCandidacies(
                        request.candidacies().stream().map(PeerWire::encode).toList())
                .build();
    }

    private static io.raftlog.protocol.v1.Candidacy encode(PreVoteRequest.Candidacy candidacy) {
        return io.raftlog.protocol.v1.Candidacy.newBuilder()
                .setGroupId(ByteStrings.of(candidacy.group()))
                .setTerm(candidacy.last().term())
                .setIndex(candidacy.last().index())
                .setOverride(candidacy.override())
                .build();
    }

    /** Throws {@link RequestException} that names the invalid part. */
    static PreVoteRequest decode(RequestPreVotesRequest request) {
        return new PreVoteRequest(
                request.getNodeId(),
                request.getSuspectId(),
                request.getCandidaciesList().stream().map(PeerWire::decode).toList());
    }

    private static PreVoteRequest.Candidacy decode(io.raftlog.protocol.v1.Candidacy candidacy) {
        return new PreVoteRequest.Candidacy(
                Protos.uuid("group_id", candidacy.getGroupId()),
                new EntryPosition(candidacy.getTerm(), candidacy.getIndex()),
                candidacy.getOverride());
    }

    static RequestPreVotesResponse encode(PreVoteResponse response) {
        return RequestPreVotesResponse.newBuilder()
                .setHearsSuspect(response.hearsSuspect())
                .addAllPreVotes(
                        response.preVotes().stream().map(PeerWire::encode).toList())
                .build();
    }

    private static PreVote encode(PreVoteResponse.PreVote preVote) {
        return switch (preVote) {
            case NOT_YET -> PreVote.PRE_VOTE_NOT_YET;
            case GRANTED -> PreVote.PRE_VOTE_GRANTED;
            case BETTER_CANDIDATE -> PreVote.PRE_VOTE_BETTER_CANDIDATE;
            case HAS_LEADER -> PreVote.PRE_VOTE_HAS_LEADER;
            case NOT_A_VOTER -> PreVote.PRE_VOTE_NOT_A_VOTER;
        };
    }

    static PreVoteResponse decode(RequestPreVotesResponse response) {
        return new PreVoteResponse(
                response.getHearsSuspect(),
                response.getPreVotesList().stream().map(PeerWire::decode).toList());
    }

    private static PreVoteResponse.PreVote decode(PreVote preVote) {
        return switch (preVote) {
            case PRE_VOTE_NOT_YET, UNRECOGNIZED -> PreVoteResponse.PreVote.NOT_YET;
            case PRE_VOTE_GRANTED -> PreVoteResponse.PreVote.GRANTED;
            case PRE_VOTE_BETTER_CANDIDATE -> PreVoteResponse.PreVote.BETTER_CANDIDATE;
            case PRE_VOTE_HAS_LEADER -> PreVoteResponse.PreVote.HAS_LEADER;
            case PRE_VOTE_NOT_A_VOTER -> PreVoteResponse.PreVote.NOT_A_VOTER;
        };
    }

    static DescribeQuorumResponse encode(MetadataQuorum quorum) {
        var response = DescribeQuorumResponse.newBuilder()
                .setLeaderId(quorum.leaderId())
                .setTerm(quorum.term())
                .setHighWatermark(quorum.highWatermark());
        quorum.replicas()
                .forEach(replica -> response.addReplicasBuilder()
                        .setNodeId(replica.nodeId())
                        .setVoter(replica.voter())
                        .setLag(replica.lag())
                        .setSilentMs(replica.silentMs()));
        return response.build();
    }

    static Optional<MetadataQuorum> decode(DescribeQuorumResponse response) {
        if (response.getLeaderId() == 0) {
            return Optional.empty();
        }
        return Optional.of(new MetadataQuorum(
                response.getLeaderId(),
                response.getTerm(),
                response.getHighWatermark(),
                response.getReplicasList().stream()
                        .map(replica -> new MetadataQuorum.Replica(
                                replica.getNodeId(), replica.getVoter(), replica.getLag(), replica.getSilentMs()))
                        .toList()));
    }
}
