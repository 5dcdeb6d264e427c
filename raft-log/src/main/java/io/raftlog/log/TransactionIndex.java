package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The aborted transactions whose markers are in a segment, in the order of the markers.
 *
 * <p>The file has Kafka's layout. Once it has a full page of entries, the heap keeps only the last marker and the CRC of that
 * page. So a log can have any number of aborted transactions, and a page that is damaged while the log is open is detected.
 *
 * <p>Thread-safe, but the file may be written by only one thread at a time.
 */
final class TransactionIndex {
    static final int ENTRY_BYTES = Short.BYTES + 4 * Long.BYTES;
    static final int PAGE_ENTRIES = 256;

    private static final int PAGE_BYTES = PAGE_ENTRIES * ENTRY_BYTES;
    private static final short VERSION = 0;

    /** The index file, and how to open it. */
    record Source(Path path, Opener opener) {
        static Source of(Disk disk, SegmentFiles files) {
            return new Source(files.transactionIndex(), disk::open);
        }
    }

    interface Opener {
        DiskFile open(Path path) throws IOException;
    }

    /** The last marker offset and the CRC of each page that is only in the file. */
    @SuppressWarnings("ArrayRecordComponent") // The arrays never change, and instances are compared by identity.
    private record Pages(long[] lastOffsets, int[] crcs) {
        static final Pages NONE = new Pages(new long[0], new int[0]);

        int count() {
            return crcs.length;
        }

        /** The first page with a marker at or after the offset; {@link #count} if there is none. */
        int ceiling(long offset) {
            int found = Arrays.binarySearch(lastOffsets, offset);
            return found >= 0 ? found : -found - 1;
        }

        Pages first(int count) {
            return new Pages(Arrays.copyOf(lastOffsets, count), Arrays.copyOf(crcs, count));
        }

        Pages with(long lastOffset, ByteBuffer page) {
            Pages more = first(count() + 1);
            more.lastOffsets[count()] = lastOffset;
            more.crcs[count()] = crcOf(page);
            return more;
        }
    }

    /** @param tail the entries after the pages */
    private record State(Pages pages, PackedTransactions tail) {}

    private volatile State state = new State(Pages.NONE, PackedTransactions.NONE);

    /**
     * Reads an index file. Returns empty if the file is malformed, for example if its marker offsets do not ascend or
     * lie outside the segment.
     */
    static Optional<TransactionIndex> read(DiskFile file, long baseOffset, long nextOffset) throws IOException {
        Pages pages = Pages.NONE;
        ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES);
        for (long last = baseOffset - 1; ; pages = pages.with(last, page)) {
            file.read(page.clear(), (long) pages.count() * PAGE_BYTES);
            PackedTransactions entries = PackedTransactions.NONE;
            for (page.flip(); page.hasRemaining(); ) {
                AbortedTransaction entry = decode(page);
                if (entry == null || entry.lastOffset() <= last || entry.lastOffset() >= nextOffset) {
                    return Optional.empty();
                }
                entries = entries.with(entry);
                last = entry.lastOffset();
            }
            if (entries.count() < PAGE_ENTRIES) {
                var index = new TransactionIndex();
                index.state = new State(pages, entries);
                return Optional.of(index);
            }
        }
    }

    /** Returns null if the entry is malformed. */
    private static @Nullable AbortedTransaction decode(ByteBuffer bytes) {
        if (bytes.remaining() < ENTRY_BYTES || bytes.getShort() != VERSION) {
            return null;
        }
        long producerId = bytes.getLong();
        long firstOffset = bytes.getLong();
        long lastOffset = bytes.getLong();
        return producerId < 0 || firstOffset < 0 || firstOffset > lastOffset
                ? null
                : new AbortedTransaction(producerId, firstOffset, lastOffset, bytes.getLong());
    }

    private static ByteBuffer encode(AbortedTransaction entry, ByteBuffer target) {
        return target.putShort(VERSION)
                .putLong(entry.producerId())
                .putLong(entry.firstOffset())
                .putLong(entry.lastOffset())
                .putLong(entry.lastStableOffset());
    }

    /**
     * A CRC of the entries whose markers are below an offset. Full pages contribute their own CRCs, so they are not read, and
     * damage to the file cannot enter the result. The index must have been read, or written up to that offset.
     */
    int crcBelow(long offset, Source source) throws IOException {
        Pages pages = state.pages;
        int full = pages.ceiling(offset);
        var crc = new CRC32C();
        ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES);
        for (int i = 0; i < full; i++) {
            crc.update(bytes.clear().putInt(pages.crcs[i]).flip());
        }
        try (Cursor rest = from(full == 0 ? 0 : pages.lastOffsets[full - 1] + 1, source)) {
            for (var entry = rest.next(); entry != null && entry.lastOffset() < offset; entry = rest.next()) {
                crc.update(encode(entry, bytes.clear()).flip());
            }
        }
        return (int) crc.getValue();
    }

    private static int crcOf(ByteBuffer page) {
        var crc = new CRC32C();
        crc.update(page.duplicate().clear());
        return (int) crc.getValue();
    }

    /**
     * Writes the next version of the file. It has the entries whose markers are below {@code offset}, and any later ones that
     * are not in the heap. The index must not be truncated below that offset meanwhile.
     *
     * @param target an empty file
     * @return what must be run once {@code target} has replaced the file; it drops the new pages from the heap
     */
    Runnable writeBelow(long offset, Source source, DiskFile target) throws IOException {
        try (Cursor old = from(0, source)) {
            Pages before = old.state.pages;
            ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES);
            for (int i = 0; i < before.count(); i++) {
                // A damaged page is copied too. Its readers report it, and the segment is then rewritten.
                old.file().read(page.clear(), (long) i * PAGE_BYTES);
                target.write(List.of(page.flip()), (long) i * PAGE_BYTES);
            }
            Pages pages = before;
            page.clear();
            while (old.tail.nextBelow(offset)) {
                AbortedTransaction entry = old.tail.transaction();
                encode(entry, page);
                if (!page.hasRemaining()) {
                    target.write(List.of(page.flip()), (long) pages.count() * PAGE_BYTES);
                    pages = pages.with(entry.lastOffset(), page.clear());
                }
            }
            target.write(List.of(page.flip()), (long) pages.count() * PAGE_BYTES);
            Pages after = pages;
            return () -> evict(after, (after.count() - before.count()) * PAGE_ENTRIES);
        }
    }

    private synchronized void evict(Pages pages, int entries) {
        if (entries > 0) {
            state = new State(pages, state.tail.slice(entries, Long.MAX_VALUE));
        }
    }

    boolean isEmpty() {
        State now = state;
        return now.pages.count() == 0 && now.tail.count() == 0;
    }

    synchronized void add(AbortedTransaction transaction) {
        state = new State(state.pages, state.tail.with(transaction));
    }

    long heapBytes() {
        State now = state;
        return now.tail.heapBytes() + (long) (Long.BYTES + Integer.BYTES) * now.pages.count();
    }

    /** Removes the transactions whose markers are at or beyond an offset. The file keeps them until it is written again. */
    synchronized void truncateTo(long offset, Source source) throws IOException {
        int page = state.pages.ceiling(offset);
        if (page == state.pages.count()) {
            state = new State(state.pages, state.tail.slice(0, offset));
            return;
        }
        PackedTransactions kept = PackedTransactions.NONE;
        try (Cursor cursor = from(page == 0 ? 0 : state.pages.lastOffsets[page - 1] + 1, source)) {
            for (var entry = cursor.next(); entry != null && entry.lastOffset() < offset; entry = cursor.next()) {
                kept = kept.with(entry);
            }
        }
        state = new State(state.pages.first(page), kept);
    }

    /**
     * Returns the transactions whose markers are at or after an offset. The caller must close the cursor.
     *
     * @throws CorruptLogException if the file is needed and missing
     */
    @SuppressWarnings("ReferenceEquality") // See Pages.
    Cursor from(long offset, Source source) throws IOException {
        while (true) {
            State now = state;
            if (now.pages.ceiling(offset) == now.pages.count()) {
                return new Cursor(now, offset, source.path, null);
            }
            DiskFile file;
            try {
                file = source.opener.open(source.path);
            } catch (NoSuchFileException e) {
                throw new CorruptLogException(source.path, 0, "is missing");
            }
            // Each version of the file has the pages that were current when it was written.
            if (state.pages == now.pages) {
                return new Cursor(now, offset, source.path, file);
            }
            file.close();
        }
    }

    /** Iterates over the entries that the index had when the cursor was created. Confined to one thread. */
    static final class Cursor implements Closeable {
        private final State state;
        private final long offset;
        private final Path path;
        private final @Nullable DiskFile file;
        private final PackedTransactions.Cursor tail;
        private final ByteBuffer page;
        private int nextPage;

        private Cursor(State state, long offset, Path path, @Nullable DiskFile file) {
            this.state = state;
            this.offset = offset;
            this.path = path;
            this.file = file;
            this.tail = state.tail.before(offset);
            this.page = ByteBuffer.allocate(file == null ? 0 : PAGE_BYTES).flip();
            this.nextPage = state.pages.ceiling(offset);
        }

        /**
         * Returns the next transaction; null at the end.
         *
         * @throws CorruptLogException if a page of the file has changed
         */
        @Nullable
        AbortedTransaction next() throws IOException {
            AbortedTransaction entry = step();
            while (entry != null && entry.lastOffset() < offset) {
                entry = step();
            }
            return entry;
        }

        private @Nullable AbortedTransaction step() throws IOException {
            if (!page.hasRemaining() && nextPage < state.pages.count()) {
                long position = (long) nextPage * PAGE_BYTES;
                if (file().read(page.clear(), position) < PAGE_BYTES || crcOf(page) != state.pages.crcs[nextPage++]) {
                    throw new CorruptLogException(path, position, "the page that begins here does not match its CRC");
                }
                page.flip();
            }
            return page.hasRemaining() ? decode(page) : tail.next() ? tail.transaction() : null;
        }

        private DiskFile file() {
            return Objects.requireNonNull(file);
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
            }
        }
    }
}
