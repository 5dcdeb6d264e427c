package io.raftlog.raft.gate;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.journal.JournalFiles;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Writes the files of a Raft log without running a replica. */
final class SyntheticRaftLog {
    static final long ID = 35;

    private static final Disk DISK = new ForwardingDisk();

    final Path group;
    final List<LogEntryProto> entries = new ArrayList<>();
    /** The end of each entry's record in the journal; 0 for a saved entry. */
    final List<Integer> recordEnds = new ArrayList<>();

    Optional<LogEntryProto> members = Optional.empty();

    private final long firstIndex;

    /**
     * Saves all entries.
     *
     * @param sizes number of entries in each term, from term 1 on
     */
    SyntheticRaftLog(Path group, long firstIndex, List<Integer> sizes) throws IOException {
        this.group = group;
        this.firstIndex = firstIndex;
        for (int term = 1; term <= sizes.size(); term++) {
            for (int i = 0; i < sizes.get(term - 1); i++) {
                entries.add(entry(term, firstIndex + entries.size()));
            }
        }
        VoteFile.open(DISK, Files.createDirectories(group)).save(new Vote(sizes.size(), "n1"));
        saveFirst(entries.size());
    }

    /** Saves only this many entries. */
    void saveFirst(int count) throws IOException {
        new SavedLog(ID, count, firstIndex, entries.subList(0, count), members).write(DISK, group);
    }

    /** Saves only this many entries, and writes the others to a journal in the group's directory. */
    SyntheticRaftLog journaledAfter(int saved) throws IOException {
        return journaledAfter(saved, Files.createDirectories(group.resolve("journal")));
    }

    SyntheticRaftLog journaledAfter(int saved, Path journals) throws IOException {
        saveFirst(saved);
        for (int i = 0; i < entries.size(); i++) {
            recordEnds.add(i < saved ? 0 : JournalFiles.append(journals.resolve("test.0"), ID, i + 1L, entries.get(i)));
        }
        return this;
    }

    Path saved() {
        return group.resolve(SavedLog.FILE);
    }

    Path journal() {
        return group.resolve("journal/test.0");
    }

    /** Damages the record of the entry at this place in the log. */
    void damage(int entry) throws IOException {
        byte[] bytes = Files.readAllBytes(journal());
        bytes[recordEnds.get(entry) - 1] ^= 1;
        Files.write(journal(), bytes);
    }

    private static LogEntryProto entry(long term, long index) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(new byte[(int) (index % 7) * 10])))
                .build();
    }

    /** Scans a group's directory, with the journal that is in it, if any. */
    static RaftLogScan scan(Path group, EntryPosition checkpoint) throws IOException {
        return scan(group, checkpoint, Set.of());
    }

    /** @param damagedData the indexes of the entries whose data the state machine's files have lost */
    static RaftLogScan scan(Path group, EntryPosition checkpoint, Set<Long> damagedData) throws IOException {
        var files = new io.raftlog.raft.ReplicaFiles() {
            @Override
            public Path directory() {
                return group;
            }

            @Override
            public Optional<String> problemWith(EntryPosition entry, ByteBuffer command, Depth depth) {
                return damagedData.contains(entry.index()) ? Optional.of("wrong CRC") : Optional.empty();
            }
        };
        var journal = new JournalRecovery(DISK, group.resolve("journal"));
        if (Files.isDirectory(group.resolve("journal"))) {
            journal.read(Map.of(ID, 0L));
        }
        return RaftLogScan.of(DISK, group, journal, files, checkpoint.index(), Long.MAX_VALUE);
    }
}
