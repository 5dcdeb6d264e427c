package io.raftlog.broker;

import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.NodeThreads;
import io.raftlog.broker.runtime.Resources;
import io.raftlog.metadata.LatestMetadata;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The objects that all layers of a node share.
 *
 * <p>Thread-safe.
 *
 * @param images this node's copy of the metadata
 * @param clock the cluster time
 * @param notices collects the warnings that are reported in the node's status
 * @param monitoring empty without an HTTP listener
 * @param resources closed with the node, in reverse order
 */
record NodeContext(
        NodeConfig config,
        LatestMetadata images,
        ClusterClock clock,
        NodeNotices notices,
        NodeThreads threads,
        Optional<Monitoring> monitoring,
        Resources resources) {
    static NodeContext create(NodeConfig config, Resources resources) throws NodeStartException {
        LatestMetadata images = new LatestMetadata();
        Optional<Monitoring> monitoring = Monitoring.start(config, images, resources);
        ClusterClock clock = new ClusterClock(InstantSource.system(), System::nanoTime);
        NodeNotices notices = new NodeNotices();
        notices.add(() -> NodeNotices.clockSkew(config.nodeId(), clock));
        return new NodeContext(
                config, images, clock, notices, resources.add(NodeThreads.start()), monitoring, resources);
    }

    NodeMeter meter() {
        return monitoring.<NodeMeter>map(Monitoring::metrics).orElse(NodeMeter.NONE);
    }
}
