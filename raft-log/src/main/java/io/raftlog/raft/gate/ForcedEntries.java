package io.raftlog.raft.gate;

import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.gate.RepairStep.Delete;
import io.raftlog.raft.gate.RepairStep.Rename;
import io.raftlog.raft.gate.RepairStep.Replace;
import io.raftlog.raft.gate.RepairStep.Truncate;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Appends entries to a closed Raft log, as if a leader of a later term had sent them. This bypasses consensus, so only
 * a recovery from a lost majority may do it.
 *
 * <p>The entries are written atomically, as one new segment. After a crash at any step the start gate accepts the log,
 * and the steps can be planned again.
 */
final class ForcedEntries {

    private ForcedEntries() {}

    /**
     * Plans the file changes that append the entries to an intact log. If the log already has an entry of {@code term},
     * nothing is appended.
     *
     * @param checkpoint the last entry of the state machine's checkpoint
     * @param entries the entries to append, still without term and index; the last one is a configuration
     */
    static List<RepairStep> plan(
            Disk disk, RaftLogScan scan, EntryPosition checkpoint, long term, List<LogEntryProto> entries)
            throws IOException {
        EntryPosition last = scan.last().index() >= checkpoint.index() ? scan.last() : checkpoint;
        if (last.term() > term) {
            return List.of();
        }
        var steps = new ArrayList<RepairStep>();
        if (scan.votes().term() < term) {
            steps.add(new Replace(VoteFiles.vote(scan.directory()), new Vote(term, "").raftMeta()));
        }
        long end = last.index();
        if (last.term() < term) {
            closeSegments(disk, scan, steps);
            end += entries.size();
            Path file = scan.directory()
                    .resolve(SegmentName.closed(last.index() + 1, end).fileName());
            steps.add(new Replace(file, segment(entries, term, last.index() + 1)));
        }
        // Overwrite the membership file too. On a joining replica, that file may hold a configuration with an index
        // beyond the end of the log. Ratis would prefer it to the new one, because the highest index wins.
        LogEntryProto members = at(entries.get(entries.size() - 1), term, end);
        steps.add(new Replace(VoteFiles.members(scan.directory()), members.toByteString()));
        return steps;
    }

    /**
     * Closes the Raft log's open segment and deletes empty segments. A new segment will follow them, and only the last
     * segment may be open.
     */
    private static void closeSegments(Disk disk, RaftLogScan scan, List<RepairStep> steps) throws IOException {
        List<Path> written = scan.segments().stream().map(SegmentScan::file).toList();
        for (String name : scan.emptySegments() ? disk.list(scan.directory()) : List.<String>of()) {
            Path file = scan.directory().resolve(name);
            if (SegmentName.of(name).isPresent() && !written.contains(file)) {
                steps.add(new Delete(file));
            }
        }
        for (SegmentScan segment : scan.segments()) {
            if (segment.name().open()) {
                steps.add(new Truncate(segment.file(), segment.goodBytes()));
                steps.add(new Rename(segment.file(), GateDecision.closedFile(segment)));
            }
        }
    }

    private static ByteString segment(List<LogEntryProto> entries, long term, long firstIndex) throws IOException {
        var file = new ByteArrayOutputStream();
        file.write(SegmentParser.HEADER);
        for (int i = 0; i < entries.size(); i++) {
            var entry = new ByteArrayOutputStream();
            at(entries.get(i), term, firstIndex + i).writeDelimitedTo(entry);
            var crc = new CRC32C();
            crc.update(entry.toByteArray());
            entry.writeTo(file);
            file.write(ByteBuffer.allocate(Integer.BYTES)
                    .putInt((int) crc.getValue())
                    .array());
        }
        return ByteString.copyFrom(file.toByteArray());
    }

    private static LogEntryProto at(LogEntryProto entry, long term, long index) {
        return entry.toBuilder().setTerm(term).setIndex(index).build();
    }
}
