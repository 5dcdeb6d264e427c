package io.raftlog.broker.api;

import com.google.protobuf.Empty;
import io.raftlog.peer.v1.MetadataQuorum;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Describes the Raft group of the metadata. Only its leader knows the replicas' progress, so other nodes forward the
 * request.
 *
 * <p>Thread-safe.
 *
 * @param status the status of this node's metadata replica; empty while the node has no replica
 * @param leaderId the leader of the metadata group; 0 if unknown
 * @param observers the progress of the observers, relative to a commit index
 */
public record QuorumHandler(
        Supplier<Optional<RaftGroupStatus>> status,
        Supplier<Optional<RaftGroupMembership>> membership,
        IntSupplier leaderId,
        LongFunction<List<RaftGroupStatus.Follower>> observers,
        PeerPort port) {
    private static final PeerPort.Method<Empty, MetadataQuorum> METHOD =
            new PeerPort.Method<>("describe-quorum", Empty.parser(), MetadataQuorum.parser());

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /** Serves the requests that other nodes forward. */
    public PeerPort.Registration serve() {
        return port.serveCalls(METHOD, request -> CompletableFuture.completedFuture(local()));
    }

    /** Returns the leader's view of the quorum; empty if no leader is known, or the leader does not respond. */
    public CompletableFuture<Optional<MetadataQuorum>> handle() {
        int leader = leaderId.getAsInt();
        boolean leads = status.get().filter(RaftGroupStatus::leader).isPresent();
        return (leads || leader == 0
                        ? CompletableFuture.completedFuture(local())
                        : port.call(leader, METHOD, Empty.getDefaultInstance(), CALL_TIMEOUT))
                .handle((quorum, failure) -> Optional.ofNullable(quorum).filter(known -> known.getLeaderId() != 0));
    }

    /**
     * Describes the metadata quorum from this node's own state. Only the metadata leader can do so; on any other node,
     * the result names no leader.
     */
    private MetadataQuorum local() {
        MetadataQuorum.Builder quorum = MetadataQuorum.newBuilder();
        status.get().filter(RaftGroupStatus::leader).ifPresent(group -> {
            // A node that has recently changed its role is listed in its later one.
            Map<Integer, MetadataQuorum.Replica> replicas = new TreeMap<>();
            observers.apply(group.commitIndex()).forEach(it -> replicas.put(it.nodeId(), replica(it, false)));
            membership
                    .get()
                    .ifPresent(members ->
                            members.joining().forEach(it -> replicas.put(it.nodeId(), replica(it, false))));
            group.followers().forEach(it -> replicas.put(it.nodeId(), replica(it, true)));
            replicas.put(group.leaderId(), replica(new RaftGroupStatus.Follower(group.leaderId(), 0, 0, true), true));
            quorum.setLeaderId(group.leaderId())
                    .setTerm(group.term())
                    .setHighWatermark(group.commitIndex() + 1)
                    .addAllReplicas(replicas.values());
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
