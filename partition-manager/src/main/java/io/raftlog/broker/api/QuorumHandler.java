package io.raftlog.broker.api;

import com.google.protobuf.Empty;
import io.raftlog.peer.v1.MetadataQuorum;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Describes the Raft group of the metadata. Only its leader knows the replicas' progress, so other nodes forward the
 * request.
 *
 * <p>Thread-safe.
 *
 * @param status the status of this node's metadata replica; empty while the node has no replica
 */
public record QuorumHandler(
        Supplier<Optional<RaftGroupStatus>> status, Supplier<Optional<RaftGroupMembership>> membership, PeerPort port) {
    private static final PeerPort.Method<Empty, MetadataQuorum> METHOD =
            new PeerPort.Method<>("describe-quorum", Empty.parser(), MetadataQuorum.parser());

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /** Serves the requests that other nodes forward. */
    public PeerPort.Registration serve() {
        return port.serveCalls(METHOD, request -> CompletableFuture.completedFuture(local()));
    }

    /** Returns the leader's view of the quorum; empty if no leader is known, or the leader does not respond. */
    public CompletableFuture<Optional<MetadataQuorum>> handle() {
        return status.get()
                .filter(group -> !group.leader() && group.leaderId() != 0)
                .map(group -> port.call(group.leaderId(), METHOD, Empty.getDefaultInstance(), CALL_TIMEOUT))
                .orElseGet(() -> CompletableFuture.completedFuture(local()))
                .handle((quorum, failure) -> Optional.ofNullable(quorum).filter(known -> known.getLeaderId() != 0));
    }

    /**
     * Describes the metadata quorum from this node's own state. Only the metadata leader can do so; on any other node,
     * the result names no leader.
     */
    private MetadataQuorum local() {
        MetadataQuorum.Builder quorum = MetadataQuorum.newBuilder();
        status.get().filter(RaftGroupStatus::leader).ifPresent(group -> {
            List<MetadataQuorum.Replica> replicas = new ArrayList<>();
            replicas.add(MetadataQuorum.Replica.newBuilder()
                    .setNodeId(group.leaderId())
                    .setVoter(true)
                    .build());
            group.followers().forEach(follower -> replicas.add(replica(follower, true)));
            membership
                    .get()
                    .ifPresent(members -> members.joining().forEach(joining -> replicas.add(replica(joining, false))));
            replicas.sort(Comparator.comparingInt(MetadataQuorum.Replica::getNodeId));
            quorum.setLeaderId(group.leaderId())
                    .setTerm(group.term())
                    .setHighWatermark(group.commitIndex() + 1)
                    .addAllReplicas(replicas);
        });
        return quorum.build();
    }

    private static MetadataQuorum.Replica replica(RaftGroupStatus.Follower follower, boolean voter) {
        return MetadataQuorum.Replica.newBuilder()
                .setNodeId(follower.nodeId())
                .setVoter(voter)
                .setLag(follower.entriesBehind())
                .setMsSinceLastContact(follower.lastContactMs())
                .build();
    }
}
