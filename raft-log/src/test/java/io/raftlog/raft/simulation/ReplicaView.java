package io.raftlog.raft.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * The state of a replica between two steps.
 *
 * <p>Immutable.
 */
record ReplicaView(
        long term,
        boolean leads,
        long commitIndex,
        long endIndex,
        List<LogEntryProto> entries,
        RaftConfiguration configuration) {

    /** @param earlier is returned if nothing has changed, and lends its list if the log has not */
    @SuppressWarnings("ReferenceEquality") // A log that has changed has another object at one of its ends.
    static ReplicaView of(RaftServer.Division replica, @Nullable ReplicaView earlier) {
        RaftLog log = replica.getRaftLog();
        long end = log.getNextIndex();
        long start = log.getStartIndex() < 0 ? end : log.getStartIndex();
        List<LogEntryProto> entries;
        if (earlier != null
                && earlier.startIndex() == start
                && earlier.endIndex == end
                && earlier.get(end - 1) == get(log, end - 1)) {
            entries = earlier.entries;
        } else {
            entries = new ArrayList<>();
            for (long index = start; index < end; index++) {
                entries.add(get(log, index));
            }
        }
        var now = new ReplicaView(
                replica.getInfo().getCurrentTerm(),
                replica.getInfo().isLeader(),
                log.getLastCommittedIndex(),
                end,
                entries,
                replica.getRaftConf());
        return earlier != null
                        && now.term == earlier.term
                        && now.leads == earlier.leads
                        && now.commitIndex == earlier.commitIndex
                        && now.entries == earlier.entries
                        && now.configuration == earlier.configuration
                ? earlier
                : now;
    }

    private static LogEntryProto get(RaftLog log, long index) {
        try {
            return log.get(index);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The view before a restarted replica's first step: it has nothing that must stay. */
    ReplicaView blank() {
        return new ReplicaView(term, false, -1, 0, new ArrayList<>(), configuration);
    }

    long startIndex() {
        return endIndex - entries.size();
    }

    @Nullable
    LogEntryProto get(long index) {
        return index >= startIndex() && index < endIndex ? entries.get((int) (index - startIndex())) : null;
    }

    /** Whether the log has the entry, or begins after it. */
    boolean covers(LogEntryProto entry) {
        LogEntryProto own = get(entry.getIndex());
        return own == null ? entry.getIndex() < startIndex() : own.getTerm() == entry.getTerm();
    }

    @Override
    public String toString() {
        return (leads ? "leader" : "not leader") + " in term " + term + ", log " + startIndex() + ".."
                + (entries.isEmpty() ? "" : Safety.nameOf(entries.getLast())) + ", commit " + commitIndex + ", members "
                + Members.of(configuration);
    }
}
