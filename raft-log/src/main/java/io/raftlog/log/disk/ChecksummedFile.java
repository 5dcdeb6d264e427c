package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A small file with a checksum, which is only replaced as a whole:
 *
 * <pre>
 *   magic 4 | format version 2 | length of the content 4 | content | CRC-32C of all before 4
 * </pre>
 *
 * <p>After a crash the file has either the old or the new content. Callers must serialize writes.
 */
public final class ChecksummedFile {
    private static final int PREFIX_BYTES = Integer.BYTES + Short.BYTES + Integer.BYTES;

    /** Turns the content of a file into a value. */
    @FunctionalInterface
    public interface Decoder<T> {
        T decode(ByteBuffer content) throws IOException;
    }

    private final Disk disk;
    private final Path path;
    private final int magic;
    private final short version;

    /**
     * @param magic first bytes of every file of this kind
     * @param version the newest format version that this program reads, and that it writes by default
     */
    public ChecksummedFile(Disk disk, Path path, int magic, int version) {
        this.disk = disk;
        this.path = path;
        this.magic = magic;
        this.version = (short) version;
    }

    public Path path() {
        return path;
    }

    /** Replaces the content; durable when this returns. After a failure the file has the old or the new content. */
    public void write(ByteBuffer content) throws IOException {
        write(version, content);
    }

    /**
     * Like {@link #write(ByteBuffer)}, but with the given format version, such as the one that the cluster level
     * requires.
     */
    public void write(int format, ByteBuffer content) throws IOException {
        disk.replace(path, framed(magic, format, content));
    }

    /** Returns the complete file image for this content: header, content and checksum. */
    public static ByteBuffer framed(int magic, int version, ByteBuffer content) {
        ByteBuffer bytes = ByteBuffer.allocate(PREFIX_BYTES + content.remaining() + Integer.BYTES)
                .putInt(magic)
                .putShort((short) version)
                .putInt(content.remaining())
                .put(content.duplicate());
        return bytes.putInt(crcOf(bytes.duplicate().flip())).flip();
    }

    /**
     * The inverse of {@link #framed}, for bytes that do not come from a {@link Disk}. It throws what {@link #read} does.
     *
     * @param name names the bytes in errors
     */
    public static ByteBuffer unframed(int magic, int version, ByteBuffer bytes, Path name) throws IOException {
        var file = new ChecksummedFile(new LocalDisk(), name, magic, version);
        file.requireLength(bytes.duplicate(), bytes.remaining());
        return file.contentOf(bytes);
    }

    /**
     * The content; empty if there is no such file.
     *
     * @throws NewerFormatException if a newer version of raftlog wrote it
     * @throws CorruptLogException if the file is damaged
     */
    public Optional<ByteBuffer> read() throws IOException {
        if (!exists()) {
            return Optional.empty();
        }
        try (DiskFile file = disk.open(path)) {
            return Optional.of(read(file));
        }
    }

    /**
     * Like {@link #read()}, and decodes the content. A content that the decoder cannot read counts as damage, although its CRC is right.
     *
     * @throws CorruptLogException also if the decoder reads beyond the content, or throws {@link IllegalArgumentException}
     */
    public <T> Optional<T> read(Decoder<T> decoder) throws IOException {
        ByteBuffer content = read().orElse(null);
        if (content == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(decoder.decode(content));
        } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
            throw new CorruptLogException(
                    path, PREFIX_BYTES + content.position(), "has a field that ends after its content");
        } catch (IllegalArgumentException e) {
            throw new CorruptLogException(path, 0, String.valueOf(e.getMessage()));
        }
    }

    /** Reads the file from the device, and returns why it is missing or damaged there; empty if it is intact. */
    public Optional<String> damage() throws IOException {
        if (!exists()) {
            return Optional.of(path + " is missing");
        }
        try (DiskFile file = disk.openUncached(path)) {
            read(file);
            return Optional.empty();
        } catch (CorruptLogException damaged) {
            return Optional.of(String.valueOf(damaged.getMessage()));
        }
    }

    private boolean exists() throws IOException {
        return disk.list(directory()).contains(String.valueOf(path.getFileName()));
    }

    private ByteBuffer read(DiskFile file) throws IOException {
        // Check the length before allocating: a damaged file may claim any size.
        ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES);
        file.read(prefix, 0);
        requireLength(prefix.flip(), file.size());
        ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
        if (file.read(bytes, 0) < bytes.capacity()) {
            throw new CorruptLogException(path, bytes.position(), "was cut short while it was read");
        }
        return contentOf(bytes.flip());
    }

    private void requireLength(ByteBuffer prefix, long size) throws CorruptLogException {
        if (prefix.remaining() < PREFIX_BYTES || size < PREFIX_BYTES + Integer.BYTES) {
            throw new CorruptLogException(path, 0, "is cut short, " + size + " bytes are left");
        }
        if (prefix.getInt() != magic) {
            throw new CorruptLogException(path, 0, "has a wrong magic number");
        }
        short format = prefix.getShort();
        int length = prefix.getInt();
        if (length < 0 || length != size - PREFIX_BYTES - Integer.BYTES || size > Integer.MAX_VALUE) {
            throw new CorruptLogException(
                    path, Integer.BYTES, "has format " + format + " and length " + length + " in " + size + " bytes");
        }
    }

    private ByteBuffer contentOf(ByteBuffer bytes) throws IOException {
        ByteBuffer covered = bytes.duplicate().limit(bytes.limit() - Integer.BYTES);
        if (bytes.getInt(bytes.limit() - Integer.BYTES) != crcOf(covered.duplicate())) {
            throw new CorruptLogException(path, 0, "has a wrong CRC");
        }
        short found = bytes.getShort(Integer.BYTES);
        if (found > version) {
            throw new NewerFormatException(path, found, version);
        }
        if (found < 1) {
            throw new CorruptLogException(path, Integer.BYTES, "has format " + found);
        }
        return covered.position(PREFIX_BYTES).slice();
    }

    private Path directory() throws IOException {
        Path directory = path.getParent();
        if (directory == null) {
            throw new IOException(path + " is in no directory");
        }
        return directory;
    }

    private static int crcOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
