package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/**
 * Writes Raft log files in Ratis' format without running Ratis. Each segment has its own term, and the last segment is
 * open.
 */
final class SyntheticRaftLog {
    private static final int PREALLOCATED = 64;

    /** The position of an entry. */
    record Place(EntryPosition entry, Path file, int from, int to) {}

    final Path group;
    final List<Place> places = new ArrayList<>();
    final List<Path> files = new ArrayList<>();

    /** @param sizes number of entries in each segment */
    SyntheticRaftLog(Path group, long firstIndex, List<Integer> sizes) throws IOException {
        this.group = group;
        Path current = Files.createDirectories(group.resolve("current"));
        long index = firstIndex;
        for (int i = 0; i < sizes.size(); i++) {
            boolean open = i == sizes.size() - 1;
            String name = open ? "log_inprogress_" + index : "log_" + index + "-" + (index + sizes.get(i) - 1);
            index = segment(current.resolve(name), i + 1, index, sizes.get(i), open ? PREALLOCATED : 0);
        }
        Files.writeString(current.resolve("raft-meta"), "term=" + sizes.size() + "\nvotedFor=n1\n");
    }

    private long segment(Path file, long term, long first, int count, int zeros) throws IOException {
        var bytes = new ByteArrayOutputStream();
        bytes.writeBytes("RaftLog1".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        for (int i = 0; i < count; i++) {
            int from = bytes.size();
            var id = new EntryPosition(term, first + i);
            bytes.writeBytes(framed(entry(id)));
            places.add(new Place(id, file, from, bytes.size()));
        }
        bytes.writeBytes(new byte[zeros]);
        Files.write(file, bytes.toByteArray());
        files.add(file);
        return first + count;
    }

    private static byte[] entry(EntryPosition id) {
        return LogEntryProto.newBuilder()
                .setTerm(id.term())
                .setIndex(id.index())
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(new byte[(int) (id.index() % 7) * 30])))
                .build()
                .toByteArray();
    }

    static byte[] framed(byte[] entry) throws IOException {
        int lengthBytes = CodedOutputStream.computeUInt32SizeNoTag(entry.length);
        var buffer = ByteBuffer.allocate(lengthBytes + entry.length + Integer.BYTES);
        var out = CodedOutputStream.newInstance(buffer.array());
        out.writeUInt32NoTag(entry.length);
        out.flush();
        buffer.position(lengthBytes).put(entry);
        var crc = new CRC32C();
        crc.update(buffer.array(), 0, buffer.position());
        return buffer.putInt((int) crc.getValue()).array();
    }

    /** Every valid entry, with its command. */
    static List<String> entries(Path group) throws IOException {
        var entries = new ArrayList<String>();
        RaftLogScanner.scan(group, EntryPosition.NONE, (entry, command) -> {
            entries.add(entry + " with " + command.remaining() + " bytes");
            return java.util.Optional.empty();
        });
        return entries;
    }
}
