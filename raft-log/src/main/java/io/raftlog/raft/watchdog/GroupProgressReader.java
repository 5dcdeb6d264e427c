package io.raftlog.raft.watchdog;

import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
 * Reads the progress of a node's Raft groups for the {@link Watchdog}. Idle groups are read less often than the others.
 *
 * <p>Confined to one thread.
 */
public final class GroupProgressReader {
    private static final Logger LOG = LoggerFactory.getLogger(GroupProgressReader.class);

    /** The watchdog reads once a second. Only a full pass finds the deadlock of an idle group. */
    static final int READS_PER_FULL_PASS = (int) GroupActivity.FULL_PASS_INTERVAL.toSeconds();

    private final RaftServer server;
    private final OwnedReplicas replicas;
    private final GroupActivity activity;
    private final Predicate<UUID> closingExpected;

    /** The groups that were closed, or had entries to write or apply, at the last read. */
    private Map<UUID, GroupProgress> unfinished = Map.of();

    private long reads;

    /** @param closingExpected whether a group is being closed on purpose; such groups are skipped */
    public GroupProgressReader(
            RaftServer server, OwnedReplicas replicas, GroupActivity activity, Predicate<UUID> closingExpected) {
        this.server = server;
        this.replicas = replicas;
        this.activity = activity;
        this.closingExpected = closingExpected;
    }

    /**
     * Returns the progress of groups that are open or were closed unexpectedly. A group is included while it is busy or
     * has unfinished work, after each change of its log or leadership, and in each full pass.
     *
     *
     * @param onGroupChecked called once per group
     */
    public List<GroupProgress> read(Runnable onGroupChecked) {
        List<GroupProgress> progress = new ArrayList<>();
        for (UUID group : groupsToRead()) {
            onGroupChecked.run();
            if (closingExpected.test(group)) {
                continue;
            }
            try {
                progressOf(RaftGroupId.valueOf(group)).ifPresent(progress::add);
            } catch (IOException | IllegalStateException notOpen) {
                LOG.debug("group {} is being opened, or has just been removed", group, notOpen);
            }
        }
        unfinished = new HashMap<>();
        progress.stream()
                .filter(GroupProgressReader::isUnfinished)
                .forEach(group -> unfinished.put(group.group(), group));
        return progress;
    }

    private Set<UUID> groupsToRead() {
        Set<UUID> groups = new HashSet<>(activity.busy());
        groups.addAll(activity.drainChanged());
        groups.addAll(unfinished.keySet());
        if (reads++ % READS_PER_FULL_PASS == 0) {
            server.getGroupIds().forEach(id -> groups.add(id.getUuid()));
        }
        return groups;
    }

    private static boolean isUnfinished(GroupProgress group) {
        return group.closed()
                || group.step() >= 0
                || group.flushedIndex() < group.lastIndex()
                || group.appliedIndex() < Math.max(group.commitIndex(), group.lastIndex());
    }

    /** Returns the group's progress, or empty if the group is still opening or this node was removed from it. */
    private Optional<GroupProgress> progressOf(RaftGroupId id) throws IOException {
        RaftServer.Division division = server.getDivision(id);
        LifeCycle.State state = division.getInfo().getLifeCycleState();
        if (state.isClosingOrClosed()) {
            if (RatisGroup.wasRemoved(server, division)) {
                return Optional.empty();
            }
            return Optional.of(new GroupProgress(id.getUuid(), true, false, -1, -1, -1, -1, -1));
        }
        return state.isRunning() ? Optional.of(of(id.getUuid(), division)) : Optional.empty();
    }

    private GroupProgress of(UUID group, RaftServer.Division division) {
        RaftLog log = division.getRaftLog();
        // The indexes grow concurrently. Reading them in this order ensures applied <= committed and flushed <= last.
        long applied = division.getInfo().getLastAppliedIndex();
        long committed = log.getLastCommittedIndex();
        long flushed = log.getFlushIndex();
        TermIndex last = log.getLastEntryTermIndex();
        boolean paused = division.getStateMachine().getLifeCycleState().isPausingOrPaused();
        long step = replicas.find(division.getMemberId().getGroupId())
                .map(OwnedReplica::position)
                .orElse(-1L);
        return new GroupProgress(
                group, false, paused, last == null ? -1 : last.getIndex(), flushed, committed, applied, step);
    }
}
