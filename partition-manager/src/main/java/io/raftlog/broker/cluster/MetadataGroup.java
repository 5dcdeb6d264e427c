package io.raftlog.broker.cluster;

import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Access to the metadata group, whichever node is its leader.
 *
 * <p>Thread-safe.
 */
public interface MetadataGroup {
    /** How long a change may take before its outcome is reported as unknown. */
    Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * Proposes a command, and retries until a reply arrives or the timeout expires. After any failure except
     * {@link io.raftlog.raft.ProposalRejectedException}, the command may or may not have been applied.
     */
    CompletableFuture<MetadataReply> propose(Command command);

    /** Returns the node id of the leader, or 0 if the leader is unknown. */
    int leaderId();

    /** Returns the voters as far as this node knows them; empty if it does not. */
    default Set<Integer> voters() {
        return Set.of();
    }
}
