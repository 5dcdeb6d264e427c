package io.raftlog.raft;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.format.Format;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.host.RaftHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/** The configurations of Raft hosts in tests. Unless stated otherwise, a host admits every node. */
public final class HostConfigs {
    /** Several, so that a replica and its connections are often on different loops. */
    private static final int LOOPS = 4;

    private HostConfigs() {}

    public static RaftHost.Config of(
            int nodeId, Path directory, NodeAddress bind, Duration electionTimeout, FailStop failStop) {
        return of(nodeId, directory, bind, electionTimeout, failStop, RaftLogPolicy.DEFAULT);
    }

    public static RaftHost.Config of(
            int nodeId,
            Path directory,
            NodeAddress bind,
            Duration electionTimeout,
            FailStop failStop,
            RaftLogPolicy raftLog) {
        return of(nodeId, directory, bind, electionTimeout, failStop, raftLog, new AnyNode(""));
    }

    public static RaftHost.Config of(
            int nodeId,
            Path directory,
            NodeAddress bind,
            Duration electionTimeout,
            FailStop failStop,
            RaftLogPolicy raftLog,
            ClusterNodes nodes) {
        return new RaftHost.Config(
                nodeId,
                new LocalDisk(),
                directory,
                bind,
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                electionTimeout,
                failStop,
                raftLog,
                () -> Format.NEWEST_LEVEL,
                nodes,
                LOOPS);
    }

    /** A host on the given disk, which must not halt. */
    public static RaftHost.Config on(Disk disk, Path directory, RaftMember member, Duration electionTimeout) {
        return on(disk, directory, member, electionTimeout, (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
    }

    public static RaftHost.Config on(
            Disk disk, Path directory, RaftMember member, Duration electionTimeout, FailStop failStop) {
        return new RaftHost.Config(
                member.nodeId(),
                disk,
                directory,
                member.address(),
                NodeBudgets.ofHeap(),
                PeerRoutes.DIRECT,
                electionTimeout,
                failStop,
                RaftLogPolicy.DEFAULT,
                () -> Format.NEWEST_LEVEL,
                new AnyNode(""),
                LOOPS);
    }

    /** A cluster that contains every node id. */
    public record AnyNode(String clusterId) implements ClusterNodes {
        @Override
        public boolean contains(int nodeId) {
            return true;
        }

        @Override
        public Optional<UUID> metadataGroup() {
            return Optional.empty();
        }
    }
}
