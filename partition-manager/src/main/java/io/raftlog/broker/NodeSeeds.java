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
 * The thread pools that transfer replica files (seeds) between nodes. Transfers have their own pools because they block
 * on the network.
 *
 * @param receiving a fixed pool, whose size limits how many replicas are received at a time
 */
public record NodeSeeds(ExecutorService receiving, ExecutorService sending) implements AutoCloseable {
    private static final int MAX_CONCURRENT_DOWNLOADS = 2;

    public static NodeSeeds start() {
        return new NodeSeeds(
                Executors.newFixedThreadPool(MAX_CONCURRENT_DOWNLOADS, DaemonThreads.numbered("raftlog-seeds-in")),
                Executors.newCachedThreadPool(DaemonThreads.numbered("raftlog-seeds-out")));
    }

    /** Returns the context that replicas need to download seeds from the nodes that are registered in the metadata. */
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
