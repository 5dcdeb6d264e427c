package io.raftlog.raft.host;

import io.raftlog.raft.transport.PeerRpcType;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Builds the Ratis configuration. Only settings that differ from Ratis' defaults are listed. */
final class RaftSettings {
    /** The size of the largest entry with its data, which must hold a record batch of the largest size. */
    static final SizeInBytes MAX_ENTRY = SizeInBytes.valueOf(17 << 20);

    private static final int STAGING_CATCHUP_GAP = 64;

    private RaftSettings() {}

    static RaftProperties of(RaftHost.Config config) {
        var properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(config.directory().toFile()));
        RaftConfigKeys.Rpc.setType(properties, new PeerRpcType());
        durability(properties);
        sizes(properties);
        timing(properties, config);
        return properties;
    }

    private static void durability(RaftProperties properties) {
        // Keep Ratis' free-space check minimal. The node checks its free disk space itself at startup, so this limit
        // matters only for groups added later.
        RaftServerConfigKeys.setStorageFreeSpaceMin(properties, SizeInBytes.valueOf("1MB"));
        // Disable Ratis' snapshots: GroupCheckpoints takes checkpoints and purges the log instead.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        // A read first confirms leadership with a majority (ReadIndex).
        RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    }

    private static void sizes(RaftProperties properties) {
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, MAX_ENTRY);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("64MB"));
    }

    private static void timing(RaftProperties properties, RaftHost.Config config) {
        long election = config.electionTimeout().toMillis();
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(election));
        // Voters grant pre-votes after the minimum, so a follower that waits for the maximum finds them ready.
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(election * 5 / 3));
        // The maximum lag, in entries, at which a new member becomes a voter. Ratis' default would promote a member
        // that is still far behind.
        RaftServerConfigKeys.setStagingCatchupGap(properties, STAGING_CATCHUP_GAP);
        RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, seconds(30));

        // After a pause of the JVM, a thread of Ratis would depose all leaders or close the server. Continuing is
        // safe, because reads use no leader lease.
        TimeDuration never = TimeDuration.valueOf(10_000, TimeUnit.DAYS);
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, never);
        properties.setTimeDuration(RaftServerConfigKeys.CLOSE_THRESHOLD_KEY, never);
        // Do not chain appends on a follower, or each would wait for the fsync of the previous one. Ratis would
        // also take a new leader's entry for a duplicate of the pending one at its index, and acknowledge it unwritten.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // Storing the commit index in the Raft log would add a Raft entry, a round trip and an fsync to every commit.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }

    private static TimeDuration seconds(long seconds) {
        return TimeDuration.valueOf(seconds, TimeUnit.SECONDS);
    }
}
