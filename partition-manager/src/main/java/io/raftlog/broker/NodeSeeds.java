package io.raftlog.broker;

import io.raftlog.broker.listener.peer.GrpcSeedSource;
import io.raftlog.broker.listener.peer.SeedService;
import io.raftlog.common.DaemonThreads;
import io.raftlog.log.Throttle;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.PeerRoutes;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedSpace;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The threads that receive replica files from other nodes and send them. They are separate from other threads because
 * they wait for the network.
 *
 * @param receiving a fixed pool, whose size limits how many replicas are received at a time
 */
public record NodeSeeds(ExecutorService receiving, ExecutorService sending) implements AutoCloseable {
    private static final int FILLED_AT_A_TIME = 2;

    public static NodeSeeds start() {
        return new NodeSeeds(
                Executors.newFixedThreadPool(FILLED_AT_A_TIME, DaemonThreads.numbered("raftlog-seeds-in")),
                Executors.newCachedThreadPool(DaemonThreads.numbered("raftlog-seeds-out")));
    }

    /** Returns the means for replicas to receive seeds from the nodes that are registered in the metadata. */
    public PartitionReplica.Seeds from(LatestMetadata images, PeerRoutes routes, SeedSpace room) {
        return new PartitionReplica.Seeds(
                new GrpcSeedSource(nodeId -> images.latest()
                        .node(nodeId)
                        .map(RegisteredNode::clientAddress)
                        .map(routes::to)),
                room,
                receiving);
    }

    public SeedService of(SeedOffers replicas, long bytesPerSecond) {
        return new SeedService(replicas, new Throttle(bytesPerSecond), sending);
    }

    @Override
    public void close() {
        receiving.shutdown();
        sending.shutdownNow();
    }
}
