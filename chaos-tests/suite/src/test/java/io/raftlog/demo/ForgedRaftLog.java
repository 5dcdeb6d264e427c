package io.raftlog.demo;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.SavedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;

/** Edits a Raft log, so that a test can append an entry that no leader would have accepted. */
record ForgedRaftLog(Path group) {
    /** Returns the last entry. The node may be running. */
    EntryPosition last() throws IOException {
        return read().last();
    }

    private SavedLog read() throws IOException {
        SavedLog saved = SavedLog.read(new LocalDisk(), group).orElseThrow();
        var journal = new JournalRecovery(new LocalDisk(), StartGate.journalsIn(group.resolveSibling("")));
        journal.read(Map.of(saved.id(), saved.sequence()));
        return journal.recover(saved, () -> group, Long.MAX_VALUE, Long.MAX_VALUE)
                .log();
    }

    /**
     * Appends a copy of the last command, and a metadata entry that commits the copy. The Raft log remains well-formed,
     * but the copy cannot be applied, because the partition's end offset has advanced.
     *
     * @return the index of the added entry
     */
    long repeatLastCommand() throws IOException {
        SavedLog log = read();
        var entries = new ArrayList<>(log.entries());
        LogEntryProto command = entries.stream()
                .filter(LogEntryProto::hasStateMachineLogEntry)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        long term = log.last().term();
        long index = log.endIndex();
        entries.add(command.toBuilder().setTerm(term).setIndex(index).build());
        entries.add(LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index + 1)
                .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(index))
                .build());
        log.with(log.startIndex(), entries).write(new LocalDisk(), group);
        return index;
    }
}
