package io.raftlog.broker.api;

import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Describes the Raft group of the metadata. Only its leader knows the replicas' progress, so other nodes forward the
 * request.
 *
 * <p>Thread-safe.
 *
 * @param status the status of this node's metadata replica; empty while the node has no replica
 * @param remote calls {@link #local()} on another node
 */
public record QuorumHandler(
        Supplier<Optional<RaftGroupStatus>> status,
        Supplier<Optional<RaftGroupMembership>> membership,
        IntFunction<CompletableFuture<Optional<MetadataQuorum>>> remote) {
    /** Returns the leader's view of the quorum; empty if no leader is known, or the leader does not respond. */
    public CompletableFuture<Optional<MetadataQuorum>> handle() {
        return status.get()
                .filter(group -> !group.leader() && group.leaderId() != 0)
                .map(group -> remote.apply(group.leaderId()).exceptionally(failure -> Optional.empty()))
                .orElseGet(() -> CompletableFuture.completedFuture(local()));
    }

    /** Returns this node's view of the quorum; empty unless this node leads the metadata group. */
    public Optional<MetadataQuorum> local() {
        return status.get().filter(RaftGroupStatus::leader).map(group -> {
            List<MetadataQuorum.Replica> replicas = new ArrayList<>();
            replicas.add(new MetadataQuorum.Replica(group.leaderId(), true, 0, 0));
            group.followers().forEach(follower -> replicas.add(replica(follower, true)));
            membership
                    .get()
                    .ifPresent(members -> members.joining().forEach(joining -> replicas.add(replica(joining, false))));
            replicas.sort(Comparator.comparingInt(MetadataQuorum.Replica::nodeId));
            return new MetadataQuorum(group.leaderId(), group.term(), group.commitIndex() + 1, replicas);
        });
    }

    private static MetadataQuorum.Replica replica(RaftGroupStatus.Follower follower, boolean voter) {
        return new MetadataQuorum.Replica(follower.nodeId(), voter, follower.entriesBehind(), follower.lastContactMs());
    }
}
