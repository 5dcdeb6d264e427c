package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.protocol.StatusLimits;
import io.raftlog.protocol.v1.Election;
import io.raftlog.raft.GroupActivity.WonElection;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ElectionHistoryTest {
    private static final UUID METADATA = new UUID(7, 7);
    private static final UUID PARTITION = new UUID(1, 2);

    private final ElectionHistory history = new ElectionHistory(
            METADATA,
            () -> List.of(
                    new PeerHealth(2, PeerHealth.State.HEARD, 20, ""),
                    new PeerHealth(3, PeerHealth.State.SUSPECTED, 180, "nothing listens")),
            () -> Instant.EPOCH,
            NodeMeter.NONE);

    @Test
    void theCauseFollowsFromWhatTheWinnerKnewOfTheFormerLeader() {
        history.add(new WonElection(METADATA, 1, 0, false));
        history.add(new WonElection(PARTITION, 2, 2, false));
        history.add(new WonElection(PARTITION, 3, 2, true));
        history.add(new WonElection(PARTITION, 4, 3, false));
        history.add(new WonElection(PARTITION, 5, 3, true));

        assertThat(history.recent())
                .extracting(Election::hasPartition, Election::getCause, Election::getSilenceMs)
                .containsExactly(
                        tuple(false, Election.Cause.STARTUP, 0L),
                        tuple(true, Election.Cause.TIMEOUT, 0L),
                        tuple(true, Election.Cause.TRANSFER, 0L),
                        tuple(true, Election.Cause.FAILOVER, 180L),
                        tuple(true, Election.Cause.FAILOVER, 180L));
    }

    @Test
    void onlyTheLastElectionsAreKept() {
        long lastTerm = StatusLimits.MAX_ELECTIONS + 2;

        LongStream.rangeClosed(1, lastTerm).forEach(term -> history.add(new WonElection(PARTITION, term, 2, false)));

        assertThat(history.recent())
                .extracting(Election::getTerm)
                .isEqualTo(LongStream.rangeClosed(3, lastTerm).boxed().toList());
    }
}
