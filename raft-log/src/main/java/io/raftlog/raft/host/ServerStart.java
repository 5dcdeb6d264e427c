package io.raftlog.raft.host;

import io.raftlog.common.DaemonThreads;
import io.raftlog.raft.election.ElectionTrigger;
import io.raftlog.raft.election.LeaderlessElections;
import io.raftlog.raft.machine.RatisStateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a Raft server with all groups that it has on disk.
 *
 * <p>Each open group uses CPU: it starts elections, and Ratis' threads poll ten times a second until the workarounds
 * are installed. With a thousand groups, this would slow down the opening of the rest. So the workarounds are installed
 * during the start, and elections are postponed until all groups are open.
 */
final class ServerStart {
    private static final Logger LOG = LoggerFactory.getLogger(ServerStart.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private ServerStart() {}

    /** Starts the server, and blocks until all groups are open. */
    static void of(RaftServer server, ElectionTrigger elections, int groups) throws IOException {
        ScheduledExecutorService executor =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-start"));
        executor.scheduleWithFixedDelay(
                () -> {
                    installWorkarounds(server);
                    if (groups > LeaderlessElections.MAX_CONCURRENT_ELECTIONS) {
                        elections.postponeElections();
                    }
                },
                POLL_INTERVAL.toMillis(),
                POLL_INTERVAL.toMillis(),
                TimeUnit.MILLISECONDS);
        try {
            server.start();
        } finally {
            executor.shutdown();
        }
        installWorkarounds(server);
    }

    private static void installWorkarounds(RaftServer server) {
        for (RaftGroupId group : server.getGroupIds()) {
            try {
                RaftServer.Division division = server.getDivision(group);
                if (division.getInfo().getLifeCycleState().isRunning()) {
                    ((RatisStateMachine) division.getStateMachine()).group().installWorkarounds();
                }
            } catch (IOException | RuntimeException opening) {
                // The group is still opening, so its workarounds are installed later, once it has a leader. If that
                // fails too, the node halts.
                LOG.debug("group {} is not open yet", group, opening);
            }
        }
    }
}
