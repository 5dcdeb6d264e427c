package io.raftlog.raft.gate;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.raft.EntryCheck;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.workaround.StoredMembers;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Parses a segment file entry by entry, up to the first damage. The parser is at least as strict as Ratis, so Ratis can
 * open any segment that this parser accepts.
 *
 * <p>Confined to one thread.
 */
final class SegmentParser {
    static final byte[] HEADER = "RaftLog1".getBytes(US_ASCII);
    private static final int CRC_BYTES = 4;

    private final SegmentName name;
    private final Path file;
    private final ByteBuffer bytes;
    private final EntryCheck check;
    private final Consumer<LogEntryProto> seen;
    private int position;
    private EntryPosition last;
    private boolean any;

    /**
     * @param before the position of the entry that precedes this segment
     * @param seen called with every valid entry
     */
    SegmentParser(
            SegmentName name,
            Path file,
            ByteBuffer bytes,
            EntryPosition before,
            EntryCheck check,
            Consumer<LogEntryProto> seen) {
        this.name = name;
        this.file = file;
        this.bytes = bytes;
        this.last = before;
        this.check = check;
        this.seen = seen;
    }

    SegmentScan parse() {
        Optional<String> problem = header();
        while (problem.isEmpty() && position > 0 && !complete() && atEntry()) {
            problem = entry();
        }
        if (problem.isEmpty()) {
            problem = end();
        }
        return new SegmentScan(
                name,
                file,
                any ? last : EntryPosition.NONE,
                position,
                problem.map(what -> new LogDamage(file, position, what)));
    }

    /**
     * Checks the segment header. A newly created file may be empty or have zeros in place of the header, which is not
     * an error.
     */
    private Optional<String> header() {
        int matching = 0;
        while (matching < HEADER.length && matching < bytes.limit() && bytes.get(matching) == HEADER[matching]) {
            matching++;
        }
        if (matching == HEADER.length) {
            position = HEADER.length;
            return Optional.empty();
        }
        return nonZeroFrom(matching) < 0 ? Optional.empty() : Optional.of("has no Raft log segment header");
    }

    /**
     * Whether a closed segment has been parsed up to the last index in its name. Ratis ignores any bytes after that
     * entry.
     */
    private boolean complete() {
        return any && name.last().isPresent() && last.index() >= name.last().getAsLong();
    }

    private boolean atEntry() {
        return position < bytes.limit() && bytes.get(position) != 0;
    }

    private Optional<String> entry() {
        int length = 0;
        int at = position;
        int shift = 0;
        byte next;
        do {
            if (at == bytes.limit()) {
                return Optional.of("an entry is cut short by the file's end");
            }
            if (shift > 28) {
                return Optional.of("the length of an entry is not a valid varint");
            }
            next = bytes.get(at++);
            length |= (next & 0x7f) << shift;
            shift += 7;
        } while (next < 0);
        if (length <= 0 || length > StartGate.MAX_ENTRY_BYTES || next == 0) {
            return Optional.of("an entry has the invalid length " + length);
        }
        if (length > bytes.limit() - at - CRC_BYTES) {
            return Optional.of("an entry of " + length + " bytes reaches beyond the file's end");
        }
        int end = at + length;
        var crc = new CRC32C();
        crc.update(bytes.slice(position, end - position));
        if ((int) crc.getValue() != bytes.getInt(end)) {
            return Optional.of("an entry has a wrong CRC");
        }
        try {
            return accept(LogEntryProto.parseFrom(bytes.slice(at, length)), end + CRC_BYTES);
        } catch (InvalidProtocolBufferException e) {
            return Optional.of("an entry cannot be decoded: " + e.getMessage());
        }
    }

    private Optional<String> accept(LogEntryProto entry, int end) {
        var id = new EntryPosition(entry.getTerm(), entry.getIndex());
        if (id.index() != last.index() + 1) {
            return Optional.of("holds entry " + id.index() + " where entry " + (last.index() + 1) + " must follow");
        }
        if (id.term() < last.term()) {
            return Optional.of("goes back to term " + id.term() + " after term " + last.term());
        }
        Optional<String> problem = entry.hasStateMachineLogEntry()
                ? check.problemWith(
                        id, entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer())
                : StoredMembers.problemWith(entry);
        if (problem.isPresent()) {
            return problem.map(what -> id + ": " + what);
        }
        position = end;
        last = id;
        any = true;
        seen.accept(entry);
        return Optional.empty();
    }

    private Optional<String> end() {
        if (complete()) {
            return Optional.empty();
        }
        int stray = nonZeroFrom(position);
        if (position > 0 && stray >= 0) {
            return Optional.of("has non-zero bytes after its zero padding, at " + stray);
        }
        return name.last().isEmpty()
                ? Optional.empty()
                : Optional.of("ends " + (any ? "with entry " + last.index() : "without an entry")
                        + ", but its name says it ends with entry "
                        + name.last().getAsLong());
    }

    /** Position of the first byte that is not zero; negative if there is none. */
    private int nonZeroFrom(int from) {
        for (int i = from; i < bytes.limit(); i++) {
            if (bytes.get(i) != 0) {
                return i;
            }
        }
        return -1;
    }
}
