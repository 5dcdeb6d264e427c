package io.raftlog.broker.cluster.liveness;

import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The network to the other nodes: one stream of heartbeats from each, and pre-vote requests.
 *
 * <p>Thread-safe.
 */
public interface PeerLinks extends AutoCloseable {
    /**
     * A heartbeat: a node's report of its own state.
     *
     * @param incarnation identifies one run of the node; it changes with each restart
     * @param takesNoRecords whether it refuses new records: its disk is nearly full, or it is not ready
     * @param timeMs its time of day; 0 if unknown
     * @param metadataVersion the version of its copy of the metadata
     * @param leads the partitions that it leads
     * @param kafkaAddress where Kafka clients reach it; empty if it does not serve them
     * @param newestLevel the highest cluster level that it supports
     */
    record Beat(
            long incarnation,
            boolean takesNoRecords,
            long timeMs,
            long metadataVersion,
            ReportedLeaders.Report leads,
            Optional<NodeAddress> kafkaAddress,
            int newestLevel) {}

    /** Receives what the streams deliver. Called from any thread, in order for each node. */
    interface Listener {
        void beat(int node, Beat beat);

        /** The stream ended or could not be opened; it is being opened again. */
        void broken(int node, String reason);

        /** The stream was refused: the node's process has ended, is starting, or is stopping. The stream is retried. */
        void refused(int node, String reason);
    }

    /** Keeps a stream open from each of these nodes, and from no others. */
    void watch(Set<Integer> nodes, Listener listener);

    /** Fails if there is no response within the timeout. */
    CompletableFuture<PreVoteResponse> requestPreVotes(int node, PreVoteRequest request, Duration timeout);

    @Override
    void close();
}
