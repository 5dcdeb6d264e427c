package io.raftlog.raft.workaround;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the write buffer of a group's Raft log with a lazily allocated one.
 *
 * <p>Defect: Ratis allocates direct memory for the longest possible entry in each group, 132 KiB for a partition, and
 * fills it with zeros. The memory is therefore resident even for an idle replica.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code RaftHostTest}
 *
 * <p>The replacement has the same size, but the operating system gives it memory page by page, when a page is first
 * written.
 */
final class LogWriterBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriterBuffer.class);

    private LogWriterBuffer() {}

    /**
     * Replaces the writer's buffer. Must be called on the log writer thread, which is the buffer's only user.
     *
     * @param writer Ratis' log writer
     * @return false if the buffer is not empty, in which case the caller must retry later
     */
    static boolean replaceIn(Object writer) throws ReflectiveOperationException {
        ByteBuffer before = (ByteBuffer) RatisInternals.get(writer, "writeBuffer");
        if (before.position() > 0) {
            return false;
        }
        RaftStorage storage = (RaftStorage) RatisInternals.get(writer, "storage");
        ByteBuffer after;
        try {
            after = emptyPages(
                    before.capacity(), storage.getStorageDir().getRoot().toPath());
        } catch (IOException e) {
            LOG.warn("each replica keeps {} bytes of direct memory for its Raft log", before.capacity(), e);
            return true;
        }
        RatisInternals.set(writer, "writeBuffer", after);
        Object file = RatisInternals.get(writer, "out");
        // The output stream is null until the first entry is written.
        if (file != null) {
            RatisInternals.set(RatisInternals.get(file, "out"), "writeBuffer", after);
        }
        PlatformDependent.freeDirectBuffer(before);
        return true;
    }

    /**
     * @param directory a directory on a real disk, rather than {@code /tmp}, which may be a tmpfs. On a full tmpfs, the
     *     first access to a mapped page causes a bus error, which kills the writer thread
     */
    private static ByteBuffer emptyPages(int bytes, Path directory) throws IOException {
        Path file = Files.createTempFile(directory, "raftlog", ".buffer");
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            // The mapping is private, so writes to the buffer never reach the file. The file itself is already
            // unlinked.
            return channel.map(MapMode.PRIVATE, 0, bytes);
        }
    }
}
