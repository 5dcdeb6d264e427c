package io.raftlog.broker.cluster.liveness;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Empty;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.model.PartitionId;
import io.raftlog.peer.v1.Heartbeat;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's heartbeats to each node that watches it. Each stream has its own thread, so that a slow receiver
 * does not delay the heartbeats to other nodes.
 *
 * <p>Thread-safe.
 */
public final class HeartbeatSender implements PeerPort.StreamHandler<Empty, Heartbeat> {
    public static final PeerPort.Method<Empty, Heartbeat> METHOD =
            new PeerPort.Method<>("heartbeats", Empty.parser(), Heartbeat.parser());

    private final long intervalNanos;
    private final Supplier<PeerLinks.Beat> state;

    /**
     * The cached heartbeat content. All streams share it during the heartbeat interval numbered {@link #cachedTick}.
     */
    @GuardedBy("this")
    private PeerLinks.@Nullable Beat cached;

    @GuardedBy("this")
    private long cachedTick;

    /** @param state returns this node's state, with all partitions that it leads; must not block */
    public HeartbeatSender(Duration interval, Supplier<PeerLinks.Beat> state) {
        this.intervalNanos = interval.toNanos();
        this.state = state;
    }

    @Override
    public void serve(PeerPort.Stream<Heartbeat, Empty> stream) throws IOException {
        var reported = new ReportedLeaders.Report(true, Map.of(), Map.of());
        while (true) {
            PeerLinks.Beat beat = currentState();
            stream.send(encode(beat, reported));
            reported = beat.leads();
            // All streams wake at the start of an interval, so that the state is computed only once per interval.
            LockSupport.parkNanos(intervalNanos - Math.floorMod(System.nanoTime(), intervalNanos));
        }
    }

    private synchronized PeerLinks.Beat currentState() {
        long tick = Math.floorDiv(System.nanoTime(), intervalNanos);
        if (cached == null || tick != cachedTick) {
            cached = state.get();
            cachedTick = tick;
        }
        return cached;
    }

    /** @param reported the leaderships that the receiver already knows */
    private static Heartbeat encode(PeerLinks.Beat beat, ReportedLeaders.Report reported) {
        Heartbeat.Builder heartbeat = Heartbeat.newBuilder()
                .setIncarnation(beat.incarnation())
                .setDeclinesLeadership(beat.declinesLeadership())
                .setTimeMs(beat.timeMs())
                .setMetadataVersion(beat.metadataVersion())
                .setMetadataDigest(beat.metadataDigest())
                .setNewestLevel(beat.newestLevel())
                .setProducerEviction(beat.producers().eviction())
                .putAllThrottledHolders(beat.producers().throttled())
                .setDiskFull(beat.condition().diskFull())
                .setDiskLatencyMs(beat.condition().diskLatencyMs())
                .setSchedulingDelayMs(beat.condition().schedulingDelayMs())
                .setQuorumRoundTripMs(beat.condition().quorumRoundTripMs())
                .setLeadsMetadata(beat.condition().leadsMetadata())
                .addAllHeard(beat.condition().heard());
        beat.condition().damaged().forEach(partition -> heartbeat.addDamagedPartitions(Protos.partitionId(partition)));
        beat.kafkaAddresses().forEach((name, address) -> heartbeat.putKafkaAddresses(name, address.toString()));
        beat.clientAddresses().forEach((name, address) -> heartbeat.putClientAddresses(name, address.toString()));
        Map<PartitionId, Integer> epochs = beat.leads().epochs();
        if (beat.leads().equals(reported)) {
            return heartbeat.build();
        }
        epochs.forEach((partition, epoch) -> {
            Set<Integer> inSync = beat.leads().inSyncOf(partition);
            if (!epoch.equals(reported.epochs().get(partition)) || !inSync.equals(reported.inSyncOf(partition))) {
                heartbeat
                        .addLeadershipsBuilder()
                        .setPartition(Protos.partitionId(partition))
                        .setEpoch(epoch)
                        .addAllInSync(inSync);
            }
        });
        reported.epochs().keySet().stream()
                .filter(partition -> !epochs.containsKey(partition))
                .forEach(lost -> heartbeat.addLeadershipsBuilder().setPartition(Protos.partitionId(lost)));
        return heartbeat.build();
    }
}
