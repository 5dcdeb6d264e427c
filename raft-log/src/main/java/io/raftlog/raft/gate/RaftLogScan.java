package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.workaround.VoteFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The result of scanning a Raft group's directory: the valid prefix of the log, and the first corruption, if any.
 *
 * <p>Immutable.
 *
 * @param directory the directory with the segment files
 * @param votes Ratis' files with term, vote and members
 * @param segments the non-empty segments in order, up to and including the first damaged one
 * @param last the last valid entry before any damage
 * @param terms the first index of each term, mapped to the term
 * @param configurations the valid entries that hold a configuration
 * @param damage the first damage; empty if the log is intact
 * @param beyond segment files after the damage
 * @param purged segment files left over from an interrupted purge; the checkpoint includes their entries
 * @param emptySegments whether there are segment files without entries
 */
record RaftLogScan(
        Path directory,
        VoteFiles votes,
        List<SegmentScan> segments,
        EntryPosition last,
        NavigableMap<Long, Long> terms,
        List<LogEntryProto> configurations,
        Optional<LogDamage> damage,
        List<Path> beyond,
        List<Path> purged,
        boolean emptySegments) {

    RaftLogScan {
        segments = List.copyOf(segments);
        terms = new TreeMap<>(terms);
        configurations = List.copyOf(configurations);
        beyond = List.copyOf(beyond);
        purged = List.copyOf(purged);
    }

    /** Whether the directory has no vote files and no segments, as for a new replica. */
    boolean blank() {
        return votes.absent() && segments.isEmpty() && !emptySegments;
    }

    /** Returns the first index according to the name of the first segment, or 0 if there are no segments. */
    long first() {
        return segments.isEmpty() ? 0 : segments.get(0).name().first();
    }

    /** Index of the last valid entry. */
    long end() {
        return last.isNone() ? first() - 1 : last.index();
    }

    /** Whether the log has a valid entry with the same index as {@code entry}, but a different term. */
    boolean contradicts(EntryPosition entry) {
        return entry.index() >= first() && entry.index() <= last.index() && termAt(entry.index()) != entry.term();
    }

    private long termAt(long index) {
        return terms.floorEntry(index).getValue();
    }

    /** Returns the closed segments that still have an in-progress name, because a crash lost Ratis' rename. */
    List<SegmentScan> misnamed() {
        return segments.stream()
                .limit(Math.max(0, segments.size() - 1))
                .filter(segment -> segment.name().open())
                .toList();
    }
}
