package io.raftlog.raft.gate;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.SavedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/** Gives tests in other packages access to durable marks, and to the start gate's decision. */
public final class Marks {
    private Marks() {}

    /** Opens the mark of an existing directory. */
    public static DurableMark open(Path directory) throws IOException {
        return DurableMark.open(new LocalDisk(), directory);
    }

    /** The index in the mark of a directory; negative if there is none. */
    public static long indexIn(Path directory) throws IOException {
        return DurableMark.read(new LocalDisk(), directory) instanceof DurableMarkContent.At at
                ? at.entry().index()
                : -1;
    }

    /** Opens the mark of an existing directory. */
    public static DurableMark open(Disk disk, Path directory) throws IOException {
        return DurableMark.open(disk, directory);
    }

    public static void force(DurableMark mark) throws IOException {
        mark.write();
        mark.force();
    }

    /**
     * Recovers a Raft log and decides about it, as {@link StartGate} does.
     *
     * @param marks the disk with the mark, which is in the state machine's directory
     * @throws GroupQuarantinedException if the replica must not vote
     */
    public static SavedLog admit(
            Disk disk, Disk marks, Path directory, JournalRecovery journal, ReplicatedStateMachine machine)
            throws IOException {
        var files = machine.files().orElseThrow();
        var restored =
                machine.restored().map(at -> new MachineContent(at, false)).orElse(MachineContent.NOTHING);
        DurableMarkContent mark = DurableMark.read(marks, files.directory());
        long committed = mark instanceof DurableMarkContent.At at ? at.entry().index() : Long.MAX_VALUE;
        GateVerdict verdict = GateDecision.decide(
                RaftLogScan.of(disk, directory, journal, files, restored.last().index(), committed),
                new LogLowerBounds(mark, restored, Optional.empty(), ReplicaHistory.UNKNOWN));
        if (verdict instanceof GateVerdict.Quarantine quarantine) {
            throw new GroupQuarantinedException(new UUID(0, 0), quarantine.reason());
        }
        return ((GateVerdict.Open) verdict).log();
    }
}
