package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.model.NodeAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The network interface of the failure detector. It receives heartbeats and sends pre-vote requests.
 *
 * <p>Thread-safe.
 */
public interface PeerLinks extends AutoCloseable {
    /**
     * A heartbeat: a node's report of its own state.
     *
     * @param incarnation identifies one run of the node; it changes with each restart
     * @param declinesLeadership whether the node is not ready, its disk is full, or it is {@linkplain Impairment impaired}
     * @param timeMs the node's wall-clock time in milliseconds since the epoch; 0 if unknown
     * @param metadataVersion the version of the node's metadata
     * @param metadataDigest the node's latest digest; the default instance if it has none
     * @param leads the partitions that the node leads
     * @param kafkaAddresses the advertised address of each of the node's Kafka listeners, by name
     * @param clientAddresses the same for the node's gRPC listeners
     * @param newestLevel the highest cluster level that the node supports
     * @param producers how scarce the node's heap for producer state is
     */
    record Beat(
            long incarnation,
            boolean declinesLeadership,
            long timeMs,
            long metadataVersion,
            MetadataDigest metadataDigest,
            ReportedLeaders.Report leads,
            Map<String, NodeAddress> kafkaAddresses,
            Map<String, NodeAddress> clientAddresses,
            int newestLevel,
            ProducerPressure producers,
            NodeCondition condition) {}

    /** Receives the events of the heartbeat streams. Called from any thread, in order for each node. */
    interface Listener {
        void beat(int node, Beat beat);

        /** Called when a stream ends or cannot be opened. The stream is reopened automatically. */
        void broken(int node, String reason);

        /** Called when a node refuses the stream because it is down, starting or stopping. The stream is retried. */
        void refused(int node, String reason);
    }

    /** Maintains a heartbeat stream from each of the given nodes, and closes all other streams. */
    void watch(Set<Integer> nodes, Listener listener);

    /** Sends a pre-vote request. The future fails if no response arrives within the timeout. */
    CompletableFuture<PreVoteResponse> requestPreVotes(int node, PreVoteRequest request, Duration timeout);

    @Override
    void close();
}
