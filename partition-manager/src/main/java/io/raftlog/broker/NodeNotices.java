package io.raftlog.broker;

import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * Collects the notices (warnings for the operator) in a node's status. Every source is queried on each status request.
 *
 * <p>Thread-safe.
 */
final class NodeNotices {
    /**
     * A larger clock skew causes a warning. The limit is above the normal skew of synchronized clocks plus the delay of
     * a heartbeat.
     */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /**
     * Metadata that lags for longer causes a warning. The limit allows for replication plus an election in the metadata
     * group.
     */
    private static final Duration MAX_METADATA_LAG = Duration.ofSeconds(30);

    private final List<Supplier<List<StatusNotice>>> sources = new CopyOnWriteArrayList<>();

    void add(Supplier<List<StatusNotice>> source) {
        sources.add(source);
    }

    /**
     * Adds a source whose notices are listed first. Use it for root causes, because the error for a refused request
     * quotes only the first notice.
     */
    void addFirst(Supplier<List<StatusNotice>> source) {
        sources.add(0, source);
    }

    List<StatusNotice> all() {
        return sources.stream().flatMap(source -> source.get().stream()).toList();
    }

    /** Warns if this node's clock differs from the cluster time. */
    static List<StatusNotice> clockSkew(int nodeId, ClusterClock clock) {
        Instant own = Instant.ofEpochMilli(clock.ownMillis());
        Instant cluster = clock.instant();
        if (Duration.between(own, cluster).abs().compareTo(MAX_CLOCK_SKEW) <= 0) {
            return List.of();
        }
        return List.of(new StatusNotice(
                ErrorCode.CLOCK_APART,
                "by the clock of node " + nodeId + " it is " + seconds(own) + ", by the clocks of most nodes "
                        + seconds(cluster),
                "set the clock of its machine, and keep it synchronised (chronyd, systemd-timesyncd)",
                Severity.PROBLEM));
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    /** Warns if this node's copy of the metadata has lagged behind another node's copy for too long. */
    static List<StatusNotice> staleMetadata(int nodeId, MetadataFreshness freshness) {
        return freshness.lag().filter(lag -> lag.age().compareTo(MAX_METADATA_LAG) > 0).stream()
                .map(lag -> new StatusNotice(
                        ErrorCode.METADATA_BEHIND,
                        "node " + nodeId + " knows the metadata up to change " + lag.ownVersion() + "; node "
                                + lag.node() + " had change " + lag.otherVersion() + " "
                                + lag.age().toSeconds() + " s ago",
                        "check the node's log for errors of the metadata group; a restart reloads the metadata",
                        Severity.PROBLEM))
                .toList();
    }
}
