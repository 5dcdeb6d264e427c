package io.raftlog.broker;

import io.raftlog.broker.cluster.liveness.MetadataFreshness;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.List;

/** Warns if this node's copy of the metadata no longer follows the metadata group. */
final class StaleMetadataNotice {
    /** Longer than replication takes, and than an election in the metadata group. */
    private static final Duration TOLERATED = Duration.ofSeconds(30);

    private StaleMetadataNotice() {}

    static List<StatusNotice> notices(int nodeId, MetadataFreshness copies) {
        return copies.lag().filter(lag -> lag.age().compareTo(TOLERATED) > 0).stream()
                .map(lag -> new StatusNotice(
                        ErrorCode.METADATA_BEHIND,
                        "node " + nodeId + " knows the metadata up to change " + lag.ownVersion() + "; node "
                                + lag.node() + " had change " + lag.otherVersion() + " "
                                + lag.age().toSeconds() + " s ago",
                        "see what its log says of the metadata group; a restart makes it read the metadata again",
                        false))
                .toList();
    }
}
