package io.raftlog.raft.gate;

import io.raftlog.raft.EntryCheck;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Scans a Raft group's directory without modifying it.
 *
 * <p>Confined to one thread.
 */
final class RaftLogScanner {
    /** The size above which a segment is considered corrupt. Ratis rolls segments long before they reach it. */
    private static final long MAX_SEGMENT_BYTES = 256 << 20;

    private final Path directory;
    private final long checkpointed;
    private final EntryCheck check;
    private final List<SegmentScan> segments = new ArrayList<>();
    private final List<Path> purged = new ArrayList<>();
    private final NavigableMap<Long, Long> terms = new TreeMap<>();
    private final List<LogEntryProto> configurations = new ArrayList<>();
    private EntryPosition last = EntryPosition.NONE;
    private Optional<LogDamage> damage = Optional.empty();
    private boolean emptySegments;

    private RaftLogScanner(Path directory, long checkpointed, EntryCheck check) {
        this.directory = directory;
        this.checkpointed = checkpointed;
        this.check = check;
    }

    /**
     * @param groupDirectory the directory named after the group's id; it need not exist
     * @param checkpoint the last entry of the checkpoint, up to which the Raft log may lack entries; {@code NONE} if
     *     the log must have all entries
     */
    static RaftLogScan scan(Path groupDirectory, EntryPosition checkpoint, EntryCheck check) throws IOException {
        return new RaftLogScanner(VoteFiles.current(groupDirectory), checkpoint.index(), check).scan();
    }

    /**
     * Returns the last entry at or before {@code index} in an intact log, or {@link EntryPosition#NONE} if there is
     * none.
     */
    static EntryPosition lastEntry(Path groupDirectory, long index) throws IOException {
        var newestFirst = new TreeMap<>(segmentFiles(VoteFiles.current(groupDirectory))).descendingMap();
        for (Map.Entry<SegmentName, Path> segment : newestFirst.entrySet()) {
            var terms = new TreeMap<Long, Long>();
            EntryPosition last = parse(segment, before(segment.getKey()), EntryCheck.NOTHING, terms, entry -> {})
                    .last();
            if (!last.isNone() && segment.getKey().first() <= index) {
                long found = Math.min(last.index(), index);
                return new EntryPosition(terms.floorEntry(found).getValue(), found);
            }
        }
        return EntryPosition.NONE;
    }

    private RaftLogScan scan() throws IOException {
        List<Path> beyond = new ArrayList<>();
        for (Map.Entry<SegmentName, Path> segment : segmentFiles(directory).entrySet()) {
            if (damage.isPresent()) {
                beyond.add(segment.getValue());
            } else {
                add(segment);
            }
        }
        return new RaftLogScan(
                directory,
                VoteFiles.read(directory),
                segments,
                last,
                terms,
                configurations,
                damage,
                beyond,
                purged,
                emptySegments);
    }

    private void add(Map.Entry<SegmentName, Path> segment) throws IOException {
        SegmentName name = segment.getKey();
        if (!segments.isEmpty() && name.first() > last.index() + 1 && name.first() <= checkpointed + 1) {
            forgetPurged();
        }
        boolean first = segments.isEmpty();
        if (!first && name.first() != last.index() + 1) {
            Path file = segment.getValue();
            damage = Optional.of(new LogDamage(
                    file,
                    0,
                    "begins with entry " + name.first() + " where entry " + (last.index() + 1) + " must follow"));
            segments.add(new SegmentScan(name, file, EntryPosition.NONE, 0, damage));
            return;
        }
        SegmentScan found = parse(segment, first ? before(name) : last, check, terms, configurations::add);
        if (found.last().isNone() && found.damage().isEmpty()) {
            emptySegments = true;
            return;
        }
        segments.add(found);
        damage = found.damage();
        if (!found.last().isNone()) {
            last = found.last();
        }
    }

    /**
     * Treats the segments scanned so far as leftovers of a purge. Ratis purges from newest to oldest, so an interrupted
     * purge leaves old segments followed by a gap.
     */
    private void forgetPurged() {
        segments.forEach(segment -> purged.add(segment.file()));
        segments.clear();
        terms.clear();
        configurations.clear();
        last = EntryPosition.NONE;
    }

    /** The position of the entry just before a log's first segment. Its term is unknown, and is given as 0. */
    private static EntryPosition before(SegmentName first) {
        return new EntryPosition(0, first.first() - 1);
    }

    private static SegmentScan parse(
            Map.Entry<SegmentName, Path> segment,
            EntryPosition before,
            EntryCheck check,
            NavigableMap<Long, Long> terms,
            Consumer<LogEntryProto> configurations)
            throws IOException {
        Path file = segment.getValue();
        if (Files.size(file) > MAX_SEGMENT_BYTES) {
            var tooLong = new LogDamage(file, 0, "is longer than any segment, " + Files.size(file) + " bytes");
            return new SegmentScan(segment.getKey(), file, EntryPosition.NONE, 0, Optional.of(tooLong));
        }
        var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        return new SegmentParser(segment.getKey(), file, bytes, before, check, entry -> {
                    if (terms.isEmpty() || terms.lastEntry().getValue() != entry.getTerm()) {
                        terms.put(entry.getIndex(), entry.getTerm());
                    }
                    if (entry.hasConfigurationEntry()) {
                        configurations.accept(entry);
                    }
                })
                .parse();
    }

    private static NavigableMap<SegmentName, Path> segmentFiles(Path directory) throws IOException {
        var files = new TreeMap<SegmentName, Path>();
        if (!Files.isDirectory(directory)) {
            return files;
        }
        try (DirectoryStream<Path> all = Files.newDirectoryStream(directory)) {
            for (Path file : all) {
                SegmentName.of(file.getFileName().toString()).ifPresent(name -> files.put(name, file));
            }
        }
        return files;
    }
}
