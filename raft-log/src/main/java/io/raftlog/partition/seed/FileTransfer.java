package io.raftlog.partition.seed;

import java.util.zip.CRC32C;

/**
 * Validates the order, size and checksums of the chunks of one file as they are received.
 *
 * <p>Confined to one thread.
 */
final class FileTransfer {
    private final SeedFile file;
    private final long heldBytes;
    private CRC32C crc;
    private long position;
    private boolean begun;
    private boolean complete;

    /**
     * @param heldCrc CRC of the first {@code heldBytes}, which were received earlier; the transfer continues after them
     */
    FileTransfer(SeedFile file, long heldBytes, CRC32C heldCrc) {
        this.file = file;
        this.heldBytes = heldBytes;
        this.crc = heldCrc;
        this.position = heldBytes;
    }

    /**
     * Checks the next chunk; after this returns, its bytes may be written at its position. A resumed transfer normally
     * continues after the bytes that were received earlier. If those bytes differ from the source's file, the source
     * starts again at position 0, and they are discarded.
     */
    void accept(SeedChunk chunk) throws SeedRejectedException {
        if (complete) {
            throw rejected(chunk, "the file is already complete");
        }
        if (!begun && chunk.position() == 0 && heldBytes > 0) {
            position = 0;
            crc = new CRC32C();
        }
        begun = true;
        int length = chunk.bytes().remaining();
        if (chunk.position() != position) {
            throw rejected(chunk, "expected position " + position);
        }
        if (length > file.sizeBytes() - position) {
            throw rejected(chunk, "the file has " + file.sizeBytes() + " bytes");
        }
        if (length == 0 && !chunk.last()) {
            throw rejected(chunk, "the chunk is empty");
        }
        if (crcOf(chunk) != chunk.crc()) {
            throw rejected(chunk, "the CRC of the chunk is wrong");
        }
        crc.update(chunk.bytes().duplicate());
        position += length;
        if (chunk.last() != (position == file.sizeBytes())) {
            throw rejected(
                    chunk,
                    chunk.last()
                            ? "the chunk is marked as last, but the file is incomplete"
                            : "the chunk completes the file, but is not marked as last");
        }
        if (chunk.last()) {
            if ((int) crc.getValue() != chunk.fileCrc()) {
                throw rejected(chunk, "the CRC of the whole file is wrong");
            }
            complete = true;
        }
    }

    boolean complete() {
        return complete;
    }

    private static int crcOf(SeedChunk chunk) {
        var crc = new CRC32C();
        crc.update(chunk.bytes().duplicate());
        return (int) crc.getValue();
    }

    private SeedRejectedException rejected(SeedChunk chunk, String why) {
        return new SeedRejectedException("bytes %d to %d of %s: %s"
                .formatted(chunk.position(), chunk.position() + chunk.bytes().remaining(), file.name(), why));
    }
}
