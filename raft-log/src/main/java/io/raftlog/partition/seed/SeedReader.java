package io.raftlog.partition.seed;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Splits the files of an offer into chunks, one file at a time.
 *
 * <p>Confined to one thread.
 */
public final class SeedReader {
    /** The size of a chunk, small enough that the garbage collector does not treat its buffer as a humongous object. */
    private static final int CHUNK_BYTES = 256 << 10;

    private final SeedContent content;
    private final int chunkBytes;
    private int index = -1;
    private long position;
    private boolean atEnd = true;
    private CRC32C crc = new CRC32C();

    public SeedReader(SeedContent content) {
        this(content, CHUNK_BYTES);
    }

    SeedReader(SeedContent content, int chunkBytes) {
        this.content = content;
        this.chunkBytes = chunkBytes;
    }

    /**
     * Starts reading a file. The receiver already has its first {@code heldBytes}. They are skipped if their CRC equals
     * {@code heldCrc}; otherwise the whole file is read.
     *
     * @throws SeedRejectedException if there is no such file, or it is shorter than {@code heldBytes}
     */
    public void begin(String name, long heldBytes, int heldCrc) throws IOException {
        index = indexOf(name);
        atEnd = false;
        if (heldBytes < 0 || heldBytes > size()) {
            throw new SeedRejectedException(
                    "cannot resume " + name + " at position " + heldBytes + ": its size is " + size());
        }
        crc = new CRC32C();
        for (position = 0; position < heldBytes; ) {
            readUpTo(heldBytes);
        }
        if (heldBytes > 0 && (int) crc.getValue() != heldCrc) {
            position = 0;
            crc = new CRC32C();
        }
    }

    /** The next chunk of the file. */
    public SeedChunk next() throws IOException {
        if (atEnd) {
            throw new IllegalStateException("the file has ended, or none was begun");
        }
        long from = position;
        ByteBuffer bytes = readUpTo(size());
        atEnd = position == size();
        var chunkCrc = new CRC32C();
        chunkCrc.update(bytes.duplicate());
        return new SeedChunk(
                from, bytes.asReadOnlyBuffer(), (int) chunkCrc.getValue(), atEnd, atEnd ? (int) crc.getValue() : 0);
    }

    /** Whether the last chunk of the file was returned. */
    public boolean atEnd() {
        return atEnd;
    }

    private int indexOf(String name) throws SeedRejectedException {
        List<SeedFile> files = content.manifest().files();
        for (int i = 0; i < files.size(); i++) {
            if (files.get(i).name().equals(name)) {
                return i;
            }
        }
        throw new SeedRejectedException("\"" + name + "\" is not part of the seed");
    }

    private long size() {
        return content.manifest().files().get(index).sizeBytes();
    }

    private ByteBuffer readUpTo(long end) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(chunkBytes, end - position));
        content.read(index, bytes, position);
        bytes.flip();
        crc.update(bytes.duplicate());
        position += bytes.remaining();
        return bytes;
    }
}
