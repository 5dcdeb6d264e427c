package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.gate.RepairStep.Replace;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteFiles;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Appends entries to a closed Raft log, as if a leader of a later term had sent them. This bypasses consensus, so only
 * a recovery from a lost majority may do it.
 *
 * <p>The entries are written atomically. After a crash at any step the start gate accepts the log,
 * and the steps can be planned again.
 */
final class ForcedEntries {

    private ForcedEntries() {}

    /**
     * Plans the file changes that append the entries to a log that has passed the start gate. If the log already has an
     * entry of {@code term}, nothing is appended.
     *
     * @param checkpoint the last entry of the state machine's checkpoint
     * @param entries the entries to append, still without term and index; the last one is a configuration
     */
    static List<RepairStep> plan(RaftLogScan scan, EntryPosition checkpoint, long term, List<LogEntryProto> entries) {
        EntryPosition last = scan.last().isNone() ? checkpoint : scan.last();
        if (last.term() > term) {
            return List.of();
        }
        var steps = new ArrayList<RepairStep>();
        if (scan.votes().term() < term) {
            steps.add(new Replace(VoteFiles.vote(scan.current()), new Vote(term, "").raftMeta()));
        }
        long end = last.index();
        if (last.term() < term) {
            var all = new ArrayList<>(scan.log().entries());
            for (LogEntryProto entry : entries) {
                all.add(at(entry, term, ++end));
            }
            steps.add(new RepairStep.Save(
                    scan.directory(), scan.log().with(scan.log().startIndex(), all)));
        }
        // Overwrite the membership file too. On a joining replica, that file may hold a configuration with an index
        // beyond the end of the log. Ratis would prefer it to the new one, because the highest index wins.
        LogEntryProto members = at(entries.get(entries.size() - 1), term, end);
        steps.add(new Replace(VoteFiles.members(scan.current()), members.toByteString()));
        return steps;
    }

    private static LogEntryProto at(LogEntryProto entry, long term, long index) {
        return entry.toBuilder().setTerm(term).setIndex(index).build();
    }
}
