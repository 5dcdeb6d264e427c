package io.raftlog.raft.gate;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.workaround.StoredMembers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;

/**
 * The longest Raft log that the files of a quarantined replica support: the saved entries that continue its checkpoint and
 * match their data, followed by entries for the data that is left.
 *
 * <p>Immutable.
 *
 * @param log begins after the checkpoint
 */
record SalvagedLog(SavedLog log, QuarantinedCopy copy) {
    /**
     * Reads a quarantined replica, and removes nothing. Returns empty if it has no entry, or data that no log could hold.
     *
     * @param directory the quarantined Raft log, whose files may be missing or damaged
     */
    static Optional<SalvagedLog> read(Disk disk, Path directory, ReplicaFiles files, EntryPosition checkpoint)
            throws IOException {
        return of(disk, savedIn(disk, directory).orElseGet(SavedLog::empty), files, checkpoint);
    }

    /** Like {@link #read}, with a log that is read already. */
    static Optional<SalvagedLog> of(Disk disk, SavedLog saved, ReplicaFiles files, EntryPosition checkpoint)
            throws IOException {
        long startIndex = checkpoint.index() + 1;
        long committedIndex = DurableMark.read(disk, files.directory()) instanceof DurableMarkContent.At mark
                ? mark.entry().index()
                : checkpoint.index();
        List<LogEntryProto> entries = new ArrayList<>();
        if (saved.startIndex() <= startIndex && !saved.contradicts(checkpoint)) {
            for (LogEntryProto entry : saved.entries()) {
                if (entry.getIndex() < startIndex) {
                    continue;
                }
                if (!hasData(entry, files, entry.getIndex() <= committedIndex)) {
                    break;
                }
                entries.add(entry);
            }
        }
        long committedOffset = files.endOffset(commandsOf(entries, committedIndex));
        Optional<List<ReplicaFiles.Rebuilt>> lost = files.commandsFrom(
                files.endOffset(commandsOf(entries, Long.MAX_VALUE)),
                lastOf(entries, checkpoint).term());
        if (lost.isEmpty()) {
            return Optional.empty();
        }
        for (ReplicaFiles.Rebuilt rebuilt : lost.get()) {
            LogEntryProto entry = entryOf(rebuilt, startIndex + entries.size());
            if (!hasData(entry, files, /* committed= */ true)) {
                return Optional.empty();
            }
            entries.add(entry);
        }
        List<ByteBuffer> commands = commandsOf(entries, Long.MAX_VALUE);
        var copy = new QuarantinedCopy(
                lastOf(entries, checkpoint), votersOf(saved), commands, committedOffset, files.endOffset(commands));
        return copy.last().isNone()
                ? Optional.empty()
                : Optional.of(new SalvagedLog(SavedLog.empty().with(startIndex, entries), copy));
    }

    /** Returns empty if the directory or its saved log is missing or damaged. */
    static Optional<SavedLog> savedIn(Disk disk, Path directory) throws IOException {
        try {
            return disk.isDirectory(directory) ? SavedLog.read(disk, directory) : Optional.empty();
        } catch (CorruptLogException damaged) {
            return Optional.empty();
        }
    }

    /** The data of a committed entry may be damaged, because other copies can repair it. */
    private static boolean hasData(LogEntryProto entry, ReplicaFiles files, boolean committed) throws IOException {
        if (!entry.hasStateMachineLogEntry()) {
            return StoredMembers.problemWith(entry).isEmpty();
        }
        var depth = committed ? ReplicaFiles.Depth.EXTENT : ReplicaFiles.Depth.CONTENT;
        return files.problemWith(positionOf(entry), commandOf(entry), depth).isEmpty()
                || files.salvage(commandOf(entry), committed);
    }

    private static LogEntryProto entryOf(ReplicaFiles.Rebuilt rebuilt, long index) {
        ByteString command = ByteString.copyFrom(rebuilt.command().duplicate());
        return LogEntryProto.newBuilder()
                .setTerm(rebuilt.term())
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ClientId.randomId().toByteString())
                        .setLogData(command)
                        // This part makes Ratis read the entry's data from the state machine.
                        .setStateMachineEntry(StateMachineEntryProto.newBuilder()
                                .setLogEntryProtoSerializedSize(command.size() + rebuilt.dataBytes())))
                .build();
    }

    private static List<ByteBuffer> commandsOf(List<LogEntryProto> entries, long lastIndex) {
        return entries.stream()
                .filter(entry -> entry.hasStateMachineLogEntry() && entry.getIndex() <= lastIndex)
                .map(SalvagedLog::commandOf)
                .toList();
    }

    private static ByteBuffer commandOf(LogEntryProto entry) {
        return entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
    }

    private static EntryPosition lastOf(List<LogEntryProto> entries, EntryPosition checkpoint) {
        return entries.isEmpty() ? checkpoint : positionOf(entries.getLast());
    }

    private static EntryPosition positionOf(LogEntryProto entry) {
        return new EntryPosition(entry.getTerm(), entry.getIndex());
    }

    private static Set<Integer> votersOf(SavedLog saved) {
        return Stream.concat(saved.members().stream(), saved.entries().stream())
                .filter(entry -> entry.hasConfigurationEntry()
                        && StoredMembers.problemWith(entry).isEmpty())
                .reduce((earlier, later) -> later)
                .map(entry -> PeerIds.nodeIds(
                        ProtoUtils.toRaftPeers(entry.getConfigurationEntry().getPeersList())))
                .orElse(Set.of());
    }
}
