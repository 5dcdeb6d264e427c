package io.raftlog.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.HostConfigs;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Test;

/** Tests the Ratis settings on which raftlog's guarantees depend. */
class RaftSettingsTest {
    private final RaftProperties properties = RaftSettings.of(HostConfigs.of(
            1, Path.of("raft"), new NodeAddress("127.0.0.1", 1), Duration.ofSeconds(2), (reason, cause) -> {
                throw new AssertionError(reason, cause);
            }));

    @Test
    void aReadConfirmsLeadershipWithAMajority() {
        assertThat(RaftServerConfigKeys.Read.option(properties))
                .isEqualTo(RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        assertThat(RaftServerConfigKeys.Read.leaderLeaseEnabled(properties))
                .as("leader lease")
                .isFalse();
    }

    @Test
    void ratisNeitherPurgesNorSnapshotsByItself() {
        assertThat(RaftServerConfigKeys.Snapshot.autoTriggerEnabled(properties)).isFalse();
        assertThat(RaftServerConfigKeys.Log.Appender.installSnapshotEnabled(properties))
                .isFalse();
    }

    @Test
    void aFollowerWritesEveryEntryThatItAcknowledges() {
        assertThat(RaftServerConfigKeys.Log.appendEntriesComposeEnabled(properties))
                .isFalse();
    }
}
