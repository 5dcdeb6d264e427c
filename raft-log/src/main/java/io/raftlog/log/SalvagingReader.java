package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.ReadableFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads a file with a filler in place of bad sectors and of a missing end. They then fail the CRCs of their batches, like any other
 * damage, and the batches around them stay readable.
 *
 * <p>Confined to one thread.
 */
final class SalvagingReader implements ReadableFile {

    private static final int PAGE_BYTES = 4 << 10;

    /** Not zero, which records often contain. */
    private static final byte FILLER = (byte) 0xA5;

    private final ReadableFile file;
    private boolean filled;

    SalvagingReader(ReadableFile file) {
        this.file = file;
    }

    /** Whether a read has returned filler. */
    boolean hasFilled() {
        return filled;
    }

    /** Always fills {@code target}. */
    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int length = target.remaining();
        ByteBuffer all = target.slice();
        if (!tryRead(all, position)) {
            for (int at = 0; at < length; ) {
                ByteBuffer page = target.slice(
                        target.position() + at, (int) Math.min(length - at, PAGE_BYTES - (position + at) % PAGE_BYTES));
                filled |= !tryRead(page, position + at);
                while (page.hasRemaining()) {
                    page.put(FILLER);
                }
                at += page.capacity();
            }
        }
        target.position(target.limit());
        return length;
    }

    private boolean tryRead(ByteBuffer target, long position) throws IOException {
        try {
            file.read(target, position);
            return !target.hasRemaining();
        } catch (CorruptLogException badSector) {
            return false;
        }
    }
}
