package io.raftlog.broker;

import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** Warns if this node's clock differs from those of most other nodes. */
final class ClockSkewNotice {
    /** More than the difference of synchronised clocks, and than the delay of a heartbeat. */
    private static final Duration TOLERATED = Duration.ofMinutes(1);

    private ClockSkewNotice() {}

    static List<StatusNotice> notices(int nodeId, ClusterClock clock) {
        Instant own = Instant.ofEpochMilli(clock.ownMillis());
        Instant most = clock.instant();
        if (Duration.between(own, most).abs().compareTo(TOLERATED) <= 0) {
            return List.of();
        }
        return List.of(new StatusNotice(
                ErrorCode.CLOCK_APART,
                "by the clock of node " + nodeId + " it is " + seconds(own) + ", by the clocks of most nodes "
                        + seconds(most),
                "set the clock of its machine, and keep it synchronised (chronyd, systemd-timesyncd)",
                false));
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }
}
