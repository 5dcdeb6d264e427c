package io.raftlog.demo;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** Edits the open segment of a Raft log, so that a test can append an entry that no leader would have accepted. */
record ForgedRaftLog(Path group) {
    private static final int HEADER_BYTES = 8;

    /** Returns the entries of the segment. A partly written last entry is omitted, because the node may be running. */
    List<LogEntryProto> entries() throws IOException {
        return read().entries();
    }

    /** @param written the bytes of the file up to the end of the last complete entry */
    private record Content(List<LogEntryProto> entries, ByteBuffer written) {}

    private Content read() throws IOException {
        byte[] bytes = Files.readAllBytes(open());
        List<LogEntryProto> entries = new ArrayList<>();
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        in.skipRawBytes(HEADER_BYTES);
        int end = HEADER_BYTES;
        try {
            while (!in.isAtEnd()) {
                int length = in.readUInt32();
                if (length == 0) {
                    break;
                }
                entries.add(LogEntryProto.parseFrom(in.readRawBytes(length)));
                in.skipRawBytes(Integer.BYTES);
                end = in.getTotalBytesRead();
            }
        } catch (InvalidProtocolBufferException torn) {
            return new Content(entries, ByteBuffer.wrap(bytes, 0, end));
        }
        return new Content(entries, ByteBuffer.wrap(bytes, 0, end));
    }

    private Path open() throws IOException {
        try (var files = Files.newDirectoryStream(group.resolve("current"), "log_inprogress_*")) {
            return files.iterator().next();
        }
    }

    /**
     * Appends a copy of the last command, and a metadata entry that commits the copy. The Raft log remains well-formed,
     * but the copy cannot be applied, because the partition's end offset has advanced.
     *
     * @return the index of the added entry
     */
    long repeatLastCommand() throws IOException {
        Content content = read();
        List<LogEntryProto> entries = content.entries();
        LogEntryProto last = entries.get(entries.size() - 1);
        LogEntryProto command = entries.stream()
                .filter(LogEntryProto::hasStateMachineLogEntry)
                .reduce((earlier, later) -> later)
                .orElseThrow();
        long index = last.getIndex() + 1;
        var forged = new ByteArrayOutputStream();
        forged.write(content.written().array(), 0, content.written().limit());
        forged.writeBytes(framed(LogEntryProto.newBuilder(command)
                .setTerm(last.getTerm())
                .setIndex(index)
                .build()));
        forged.writeBytes(framed(LogEntryProto.newBuilder()
                .setTerm(last.getTerm())
                .setIndex(index + 1)
                .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(index))
                .build()));
        Files.write(open(), forged.toByteArray());
        return index;
    }

    private static byte[] framed(LogEntryProto message) throws IOException {
        byte[] entry = message.toByteArray();
        int lengthBytes = CodedOutputStream.computeUInt32SizeNoTag(entry.length);
        ByteBuffer framed = ByteBuffer.allocate(lengthBytes + entry.length + Integer.BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(framed.array());
        out.writeUInt32NoTag(entry.length);
        out.flush();
        framed.position(lengthBytes).put(entry);
        CRC32C crc = new CRC32C();
        crc.update(framed.array(), 0, framed.position());
        return framed.putInt((int) crc.getValue()).array();
    }
}
