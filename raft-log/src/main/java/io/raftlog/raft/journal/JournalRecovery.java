package io.raftlog.raft.journal;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicaFiles.Depth;
import io.raftlog.raft.workaround.StoredMembers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Reads the journals that a crash has left, and replays their records on each {@link SavedLog}.
 *
 * <p>A journal file has no valid end: after the last batch come zeros, a torn write or the records of an earlier pass. So the
 * whole file is searched, and reading continues after damage. A log takes its records in sequence, up to the first that
 * is missing. The result is a state that the log once had. Whether that state is recent enough is the start gate's
 * decision.
 *
 * <p>Confined to one thread at a time.
 */
public final class JournalRecovery {
    private static final int WINDOW_BYTES = 64 << 10;
    private static final int PAGE_BYTES = 4 << 10;

    /**
     * @param log the longest prefix of the log whose entries all have their data. It supersedes all records
     * @param intact the sequence up to which no record was missing or dropped, inclusive. It is below the saved log's
     *     sequence if one of the saved entries was dropped
     * @param damage why records or entries after that prefix were dropped; empty if none were
     */
    public record Recovered(SavedLog log, long intact, Optional<String> damage) {}

    /** A valid record, whose data is not read yet. */
    private record Found(Path file, long position, JournalRecordHeader header, LogEntryProto entry) {}

    private final Disk disk;
    private final Path directory;
    /** The records that no saved log supersedes, by log id and sequence. */
    private final Map<Long, NavigableMap<Long, Found>> records = new HashMap<>();

    private Optional<String> unreadable = Optional.empty();

    /** @param directory the directory with the files of all journals */
    public JournalRecovery(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /**
     * Reads all files of the directory, which must exist. Makes them durable too: a killed process may have left a record
     * in the page cache only, and its replay may overwrite the data of the entries that it replaces.
     *
     * @param sequences the {@link SavedLog#sequence} of each log id. Records of other logs are ignored
     */
    public void read(Map<Long, Long> sequences) throws IOException {
        for (String name : disk.list(directory)) {
            try (DiskFile file = disk.open(directory.resolve(name))) {
                file.force();
                read(directory.resolve(name), file, sequences);
            }
        }
        disk.syncDirectory(directory);
    }

    private void read(Path path, DiskFile file, Map<Long, Long> sequences) throws IOException {
        ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
        for (long start = 0; readOrZeros(file, window.clear(), start) >= JournalRecordHeader.BYTES; ) {
            int at = 0;
            while (at <= window.position() - JournalRecordHeader.BYTES) {
                JournalRecordHeader header = JournalRecordHeader.decode(window, at);
                Long saved = header == null ? null : sequences.get(header.logId());
                // The length of an unknown log's record is not trusted, because it may be a client's data.
                if (header == null || saved == null) {
                    at++;
                    continue;
                }
                if (header.sequence() > saved) {
                    add(path, file, start + at, header);
                }
                at += header.recordBytes();
            }
            start += at;
        }
    }

    private void add(Path path, DiskFile file, long position, JournalRecordHeader header) throws IOException {
        Optional<ByteBuffer> bytes =
                read(file, position + JournalRecordHeader.BYTES, header.entryBytes(), header.entryCrc());
        try {
            if (bytes.isPresent()) {
                records.computeIfAbsent(header.logId(), id -> new TreeMap<>())
                        .put(
                                header.sequence(),
                                new Found(path, position, header, LogEntryProto.parseFrom(bytes.get())));
            }
        } catch (InvalidProtocolBufferException damaged) {
            // The record counts as missing, like one with a wrong CRC.
        }
    }

    private Optional<ByteBuffer> read(DiskFile file, long position, int length, int crc) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        boolean valid = readOrZeros(file, bytes, position) == length
                && JournalRecordHeader.crcOf(List.of(bytes.flip().duplicate())) == crc;
        return valid ? Optional.of(bytes) : Optional.empty();
    }

    /** Retries a failed read page by page. Unreadable pages count as zeros, so that their records are missing. */
    private int readOrZeros(DiskFile file, ByteBuffer target, long position) throws IOException {
        try {
            return file.read(target, position);
        } catch (CorruptLogException first) {
            int count = (int) Math.max(0, Math.min(target.capacity(), file.size() - position));
            for (int at = 0; at < count; at += PAGE_BYTES) {
                ByteBuffer page = target.slice(at, Math.min(PAGE_BYTES, count - at));
                try {
                    file.read(page, position + at);
                } catch (CorruptLogException again) {
                    unreadable = Optional.of(String.valueOf(again.getMessage()));
                    page.clear().put(new byte[page.capacity()]);
                }
            }
            return target.position(count).position();
        }
    }

    /** Names a part of a journal that could not be read. It may have held the last records of any log. */
    public Optional<String> unreadable() {
        return unreadable;
    }

    /**
     * Returns an empty log that can stand in for a lost saved log: the last records without a gap continue it. Earlier records are of no
     * use, because a missing one may have truncated their entries.
     */
    public SavedLog beforeLastRecords(long logId) {
        long sequence = 0;
        long startIndex = Long.MAX_VALUE;
        long next = -1;
        for (Found found : records.getOrDefault(logId, Collections.emptyNavigableMap())
                .descendingMap()
                .values()) {
            if (next >= 0 && found.header().sequence() != next - 1) {
                break;
            }
            next = found.header().sequence();
            if (found.entry().getIndex() < startIndex) {
                sequence = next - 1;
                startIndex = found.entry().getIndex();
            }
        }
        return new SavedLog(logId, sequence, next < 0 ? 0 : startIndex, List.of(), Optional.empty());
    }

    /**
     * Replays a log's records, and checks each entry after the checkpoint against its data. Data that the state machine's
     * files lack is restored from the journal, durably. The caller must save the result if it differs from
     * {@code saved}.
     *
     * @param checkpoint the last index that the state machine's checkpoint includes
     * @param committed an index that is known to be committed and flushed. Up to it the data is immutable, so only its
     *     presence is checked. After it, a crash may have left the data of truncated entries, so CRCs are checked too. The maximum
     *     if it is unknown
     */
    public Recovered recover(SavedLog saved, ReplicaFiles files, long checkpoint, long committed) throws IOException {
        var later = new TreeMap<>(records.getOrDefault(saved.id(), Collections.emptyNavigableMap())
                .tailMap(saved.sequence(), false));
        var entries = new ArrayList<>(saved.entries());
        var sources = new HashMap<Long, Found>();
        long replayed = replay(saved, later, entries, sources);
        Optional<String> damage = Optional.ofNullable(later.higherEntry(replayed))
                .map(next ->
                        next.getValue().file() + " at byte " + next.getValue().position() + ": record " + next.getKey()
                                + " of the log does not continue record " + replayed);
        long intact = replayed;
        for (int i = 0; i < entries.size(); i++) {
            LogEntryProto entry = entries.get(i);
            Optional<Found> source = Optional.ofNullable(sources.get(entry.getIndex()));
            Optional<String> problem = StoredMembers.problemWith(entry);
            if (entry.hasStateMachineLogEntry() && entry.getIndex() > checkpoint) {
                Depth depth = entry.getIndex() <= committed ? Depth.EXTENT : Depth.CONTENT;
                problem = checkData(entry, source, files, depth);
                boolean knownCommitted = entry.getIndex() <= committed && committed != Long.MAX_VALUE;
                if (problem.isPresent() && files.salvage(commandOf(entry), knownCommitted)) {
                    problem = Optional.empty();
                }
            }
            if (problem.isPresent()) {
                damage = Optional.of(SavedLog.positionOf(entry) + ": " + problem.get());
                intact = source.map(found -> found.header().sequence()).orElse(saved.sequence()) - 1;
                entries.subList(i, entries.size()).clear();
            }
        }
        files.force();
        long sequence = later.isEmpty() ? saved.sequence() : later.lastKey();
        return new Recovered(
                new SavedLog(saved.id(), sequence, saved.startIndex(), entries, saved.members()), intact, damage);
    }

    /**
     * Gives the files the intact data of a log's entries that could not be replayed, because one before them is damaged. Only those of
     * the last term are taken, because a missing record may have truncated the others.
     *
     * @param last the last entry that the replica has without them
     */
    public void restoreUnreplayed(long logId, EntryPosition last, ReplicaFiles files) throws IOException {
        Collection<Found> all =
                records.getOrDefault(logId, Collections.emptyNavigableMap()).values();
        long lastTerm = all.stream().mapToLong(found -> found.entry().getTerm()).reduce(last.term(), Math::max);
        var unreplayed = new TreeMap<Long, Found>();
        all.stream()
                .filter(found ->
                        found.entry().getTerm() == lastTerm && found.entry().getIndex() > last.index())
                .forEach(found -> unreplayed.put(found.entry().getIndex(), found));
        List<ReplicaFiles.Journaled> intact = new ArrayList<>();
        for (Found found : unreplayed.values()) {
            dataOf(found).ifPresent(data -> intact.add(new ReplicaFiles.Journaled(commandOf(found.entry()), data)));
        }
        files.restoreBehindGap(intact);
    }

    /** Applies records to {@code entries}, and notes each entry's record in {@code sources}. Returns the last sequence. */
    private static long replay(
            SavedLog saved, NavigableMap<Long, Found> later, List<LogEntryProto> entries, Map<Long, Found> sources) {
        long sequence = saved.sequence();
        for (Found found : later.values()) {
            long kept = found.entry().getIndex() - saved.startIndex();
            if (found.header().sequence() != sequence + 1 || kept < 0) {
                break;
            }
            sequence++;
            // An entry beyond the end was in flight when the entries before it were truncated and the log was saved.
            if (kept <= entries.size()) {
                entries.subList((int) kept, entries.size()).clear();
                entries.add(found.entry());
                sources.put(found.entry().getIndex(), found);
            }
        }
        return sequence;
    }

    private Optional<String> checkData(LogEntryProto entry, Optional<Found> source, ReplicaFiles files, Depth depth)
            throws IOException {
        EntryPosition position = SavedLog.positionOf(entry);
        ByteBuffer command = commandOf(entry);
        Optional<String> problem = files.problemWith(position, command.duplicate(), depth);
        Optional<ByteBuffer> data = problem.isPresent() && source.isPresent() ? dataOf(source.get()) : Optional.empty();
        if (data.isEmpty()) {
            return problem;
        }
        files.restore(command.duplicate(), data.get());
        return files.problemWith(position, command, Depth.CONTENT);
    }

    private static ByteBuffer commandOf(LogEntryProto entry) {
        return entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
    }

    private Optional<ByteBuffer> dataOf(Found found) throws IOException {
        JournalRecordHeader header = found.header();
        try (DiskFile file = disk.open(found.file())) {
            long position = found.position() + JournalRecordHeader.BYTES + header.entryBytes();
            return read(file, position, header.dataBytes(), header.dataCrc()).filter(ByteBuffer::hasRemaining);
        }
    }

    /**
     * Deletes the files durably, once every recovered log is saved. New records could otherwise be confused with old
     * ones that have the same sequence.
     */
    public void finish() throws IOException {
        for (String name : disk.list(directory)) {
            disk.delete(directory.resolve(name));
        }
        disk.syncDirectory(directory);
        records.clear();
        unreadable = Optional.empty();
    }
}
