package io.raftlog.raft.watchdog;

import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the progress of a Raft server's groups.
 *
 * @param closingExpected whether a group is being closed on purpose; such groups are skipped
 */
public record GroupProgressReader(RaftServer server, Predicate<UUID> closingExpected) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupProgressReader.class);

    /**
     * Returns the progress of all groups that are open or were closed unexpectedly. Also acquires the lock of each
     * running replica, to detect a deadlock even in an idle group: this method then hangs, which the watchdog's
     * supervisor thread notices.
     *
     * @param onGroupChecked called once per group
     */
    public List<GroupProgress> read(Runnable onGroupChecked) {
        List<GroupProgress> progress = new ArrayList<>();
        for (RaftGroupId id : server.getGroupIds()) {
            onGroupChecked.run();
            if (closingExpected.test(id.getUuid())) {
                continue;
            }
            try {
                progressOf(id).ifPresent(progress::add);
            } catch (IOException | IllegalStateException notOpen) {
                LOG.debug("group {} is being opened, or has just been removed", id, notOpen);
            }
        }
        return progress;
    }

    /** Returns the group's progress, or empty if the group is still opening or this node was removed from it. */
    private Optional<GroupProgress> progressOf(RaftGroupId id) throws IOException {
        RaftServer.Division division = server.getDivision(id);
        LifeCycle.State state = division.getInfo().getLifeCycleState();
        if (state.isClosingOrClosed()) {
            if (RatisGroup.wasRemoved(server, division)) {
                return Optional.empty();
            }
            return Optional.of(new GroupProgress(id.getUuid(), true, false, -1, -1, -1, -1));
        }
        return state.isRunning() ? Optional.of(of(id.getUuid(), division)) : Optional.empty();
    }

    /**
     * Blocks until the replica's lock is free. Skips a paused replica, which holds its lock while it installs a seed.
     */
    private static void probeLock(RaftServer.Division division, boolean paused) {
        if (!paused) {
            synchronized (division) {
                return;
            }
        }
    }

    private static GroupProgress of(UUID group, RaftServer.Division division) {
        RaftLog log = division.getRaftLog();
        // The indexes grow concurrently. Reading them in this order ensures applied <= committed and flushed <= last.
        long applied = division.getInfo().getLastAppliedIndex();
        long committed = log.getLastCommittedIndex();
        long flushed = log.getFlushIndex();
        TermIndex last = log.getLastEntryTermIndex();
        boolean paused = division.getStateMachine().getLifeCycleState().isPausingOrPaused();
        probeLock(division, paused);
        return new GroupProgress(
                group, false, paused, last == null ? -1 : last.getIndex(), flushed, committed, applied);
    }
}
