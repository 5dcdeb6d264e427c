package io.raftlog.raft.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Writes journal files without a journal. */
public final class JournalFiles {
    private JournalFiles() {}

    /** Returns the length of a file's content without the preallocated zeros at its end. Damage to those would have no effect. */
    public static int usedBytes(byte[] content) {
        int used = content.length;
        while (used > 0 && content[used - 1] == 0) {
            used--;
        }
        return used;
    }

    /** Appends a record without data, and returns the file's new size. */
    public static int append(Path file, long logId, long sequence, LogEntryProto entry) throws IOException {
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            out.write(JournalRecordHeader.encode(logId, sequence, entry.toByteArray(), ByteString.EMPTY)
                    .toArray(ByteBuffer[]::new));
            return (int) out.size();
        }
    }
}
