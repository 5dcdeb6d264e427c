package io.raftlog.broker.cluster;

import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import java.time.Duration;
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
     * Proposes a command until it gets a reply or times out. After any failure except {@link
     * io.raftlog.raft.ProposalRejectedException} the outcome is unknown.
     */
    CompletableFuture<MetadataReply> propose(Command command);

    /** The id of the leader's node; 0 if unknown. */
    int leaderId();
}
