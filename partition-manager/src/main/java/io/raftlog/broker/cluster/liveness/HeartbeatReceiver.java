package io.raftlog.broker.cluster.liveness;

import com.google.protobuf.Empty;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.Heartbeat;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RemoteFailureException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Receives the heartbeats of one node on a dedicated thread. When the stream ends, the thread reconnects at once. This
 * detects a crash quickly, because a refused connection proves that the node's process has ended.
 *
 * <p>Thread-safe.
 */
final class HeartbeatReceiver implements AutoCloseable {
    /** The first backoff is short, because a dying process may still accept one connection before its port closes. */
    private static final long MIN_BACKOFF_MS = 10;

    private static final long MAX_BACKOFF_MS = 200;

    private final PeerPort port;
    private final int node;
    private final Duration readTimeout;
    private final PeerLinks.Listener listener;
    private volatile PeerPort.@Nullable Stream<Empty, Heartbeat> stream;
    private volatile boolean closed;

    /** The delay before the next connection attempt. Confined to the receiving thread. */
    private long backoffMs;

    private HeartbeatReceiver(PeerPort port, int node, Duration readTimeout, PeerLinks.Listener listener) {
        this.port = port;
        this.node = node;
        this.readTimeout = readTimeout;
        this.listener = listener;
    }

    /** @param readTimeout the time without a heartbeat after which the stream is reopened */
    static HeartbeatReceiver start(PeerPort port, int node, Duration readTimeout, PeerLinks.Listener listener) {
        var receiver = new HeartbeatReceiver(port, node, readTimeout, listener);
        DaemonThreads.start("raftlog-heartbeats-" + node, receiver::run);
        return receiver;
    }

    private void run() {
        while (!closed) {
            try {
                receive();
            } catch (IOException | RuntimeException e) {
                if (!closed) {
                    report(e);
                }
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(backoffMs));
            backoffMs = Math.min(Math.max(2 * backoffMs, MIN_BACKOFF_MS), MAX_BACKOFF_MS);
        }
    }

    private void receive() throws IOException {
        stream = null;
        try (var opened = port.open(node, HeartbeatSender.METHOD, readTimeout)) {
            stream = opened;
            for (boolean first = true; !closed; first = false) {
                listener.beat(node, decode(opened.receive(), first));
                backoffMs = 0;
            }
        }
    }

    private void report(Exception failure) {
        if (failure instanceof ConnectException) {
            listener.refused(node, "nothing listens at its Raft port");
        } else if (failure instanceof RemoteFailureException && stream == null) {
            listener.refused(node, "the node is starting or stopping");
        } else {
            listener.broken(node, "lost the connection to its Raft port: " + failure);
        }
    }

    private static PeerLinks.Beat decode(Heartbeat heartbeat, boolean first) {
        Map<PartitionId, Integer> epochs = new HashMap<>();
        Map<PartitionId, Set<Integer>> inSync = new HashMap<>();
        for (Heartbeat.Leadership led : heartbeat.getLeadershipsList()) {
            PartitionId partition = Protos.partitionId(led.getPartition());
            epochs.put(partition, led.getEpoch());
            inSync.put(partition, Set.copyOf(led.getInSyncList()));
        }
        return new PeerLinks.Beat(
                heartbeat.getIncarnation(),
                heartbeat.getDeclinesLeadership(),
                heartbeat.getTimeMs(),
                heartbeat.getMetadataVersion(),
                heartbeat.getMetadataDigest(),
                new ReportedLeaders.Report(first, epochs, inSync),
                addresses(heartbeat.getKafkaAddressesMap()),
                addresses(heartbeat.getClientAddressesMap()),
                heartbeat.getNewestLevel(),
                new ProducerPressure(heartbeat.getProducerEviction(), heartbeat.getThrottledHoldersMap()),
                new NodeCondition(
                        heartbeat.getDiskFull(),
                        heartbeat.getDiskLatencyMs(),
                        heartbeat.getSchedulingDelayMs(),
                        heartbeat.getQuorumRoundTripMs(),
                        heartbeat.getLeadsMetadata(),
                        Set.copyOf(heartbeat.getHeardList()),
                        heartbeat.getDamagedPartitionsList().stream()
                                .map(Protos::partitionId)
                                .collect(Collectors.toSet())));
    }

    private static Map<String, NodeAddress> addresses(Map<String, String> byListener) {
        Map<String, NodeAddress> addresses = new HashMap<>();
        byListener.forEach((name, address) -> addresses.put(name, NodeAddress.parse(address)));
        return addresses;
    }

    @Override
    public void close() {
        closed = true;
        var open = stream;
        if (open != null) {
            open.close();
        }
    }
}
