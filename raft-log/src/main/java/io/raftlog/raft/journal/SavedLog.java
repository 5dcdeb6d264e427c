package io.raftlog.raft.journal;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * A group's whole Raft log without entry data, and its members, as one {@link ChecksummedFile} that is replaced atomically:
 *
 * <pre>
 *   id 8 | sequence 8 | start index 8 | members | entry…
 *   members, entry:  length 4 | LogEntryProto
 * </pre>
 *
 * <p>Immutable.
 *
 * @param id identifies the log's records in the journal. It is random, so a later replica of the same group ignores
 *     these records, and a client cannot forge one inside its data
 * @param sequence the last journal record that this state supersedes
 * @param startIndex the index of the first entry, or of the next entry if there is none
 * @param entries the entries, with consecutive indexes
 * @param members the last configuration entry that was applied or came with a seed, because the log may no longer have it
 */
public record SavedLog(
        long id, long sequence, long startIndex, List<LogEntryProto> entries, Optional<LogEntryProto> members) {
    public static final String FILE = "raft.entries";

    /** The ASCII bytes {@code RLEN}. */
    private static final int MAGIC = 0x524C454E;

    private static final int VERSION = 1;
    private static final int HEADER_BYTES = 3 * Long.BYTES;
    private static final SecureRandom IDS = new SecureRandom();

    public SavedLog {
        entries = List.copyOf(entries);
    }

    /** Returns the log of a new replica. */
    public static SavedLog empty() {
        return new SavedLog(IDS.nextLong(), 0, 0, List.of(), Optional.empty());
    }

    /**
     * Reads the log in a group's existing directory; empty if there is no file.
     *
     * @throws CorruptLogException if the file is damaged
     */
    public static Optional<SavedLog> read(Disk disk, Path directory) throws IOException {
        ChecksummedFile file = fileIn(disk, directory);
        return file.read(content -> decode(file.path(), content));
    }

    private static SavedLog decode(Path file, ByteBuffer bytes) throws CorruptLogException {
        try {
            long id = bytes.getLong();
            long sequence = bytes.getLong();
            long startIndex = bytes.getLong();
            if (sequence < 0 || sequence > Long.MAX_VALUE / 2 || startIndex < 0) {
                throw new CorruptLogException(file, 0, "has sequence " + sequence + " and start index " + startIndex);
            }
            Optional<LogEntryProto> members =
                    Optional.of(decodeEntry(bytes)).filter(LogEntryProto::hasConfigurationEntry);
            var entries = new ArrayList<LogEntryProto>();
            for (long term = 0; bytes.hasRemaining(); ) {
                LogEntryProto entry = decodeEntry(bytes);
                if (entry.getIndex() != startIndex + entries.size() || entry.getTerm() < term) {
                    throw new CorruptLogException(file, bytes.position(), positionOf(entry) + " is out of order");
                }
                entries.add(entry);
                term = entry.getTerm();
            }
            return new SavedLog(id, sequence, startIndex, entries, members);
        } catch (InvalidProtocolBufferException e) {
            throw new CorruptLogException(file, bytes.position(), "an entry cannot be decoded: " + e.getMessage());
        }
    }

    private static LogEntryProto decodeEntry(ByteBuffer bytes) throws InvalidProtocolBufferException {
        int length = bytes.getInt();
        var entry = LogEntryProto.parseFrom(bytes.slice(bytes.position(), length));
        bytes.position(bytes.position() + length);
        return entry;
    }

    /** Replaces the file in a group's existing directory, durably. The data of all entries must be durable already. */
    public void write(Disk disk, Path directory) throws IOException {
        var all = new ArrayList<>(entries);
        all.add(0, members.orElse(LogEntryProto.getDefaultInstance()));
        int entryBytes = all.stream()
                .mapToInt(entry -> Integer.BYTES + entry.getSerializedSize())
                .sum();
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + entryBytes)
                .putLong(id)
                .putLong(sequence)
                .putLong(startIndex);
        all.forEach(entry -> bytes.putInt(entry.getSerializedSize()).put(entry.toByteArray()));
        fileIn(disk, directory).write(bytes.flip());
    }

    static ChecksummedFile fileIn(Disk disk, Path directory) {
        return new ChecksummedFile(disk, directory.resolve(FILE), MAGIC, VERSION);
    }

    /** Whether the group has no other voter, so that no other replica can have more entries. */
    public boolean isOnlyVoter() {
        return members.filter(entry -> entry.getConfigurationEntry().getPeersCount() == 1)
                .isPresent();
    }

    /** The index after the last entry. */
    public long endIndex() {
        return startIndex + entries.size();
    }

    /** The last entry; {@link EntryPosition#NONE} if there is none. */
    public EntryPosition last() {
        return entries.isEmpty() ? EntryPosition.NONE : positionOf(entries.getLast());
    }

    /** Whether the log has an entry with the same index as {@code entry}, but a different term. */
    public boolean contradicts(EntryPosition entry) {
        return entry.index() >= startIndex
                && entry.index() < endIndex()
                && entries.get((int) (entry.index() - startIndex)).getTerm() != entry.term();
    }

    /** Returns the same log with other entries. */
    public SavedLog with(long newStartIndex, List<LogEntryProto> newEntries) {
        return new SavedLog(id, sequence, newStartIndex, newEntries, members);
    }

    /** Returns the same log with entries of a later term appended. The last one must be a configuration. */
    public SavedLog followedBy(long term, List<LogEntryProto> more) {
        var all = new ArrayList<>(entries);
        for (LogEntryProto entry : more) {
            all.add(entry.toBuilder()
                    .setTerm(term)
                    .setIndex(startIndex + all.size())
                    .build());
        }
        // The members of a joining replica may have an index beyond the end of the log, and the highest index wins.
        return new SavedLog(id, sequence, startIndex, all, Optional.of(all.getLast()));
    }

    static EntryPosition positionOf(LogEntryProto entry) {
        return new EntryPosition(entry.getTerm(), entry.getIndex());
    }
}
