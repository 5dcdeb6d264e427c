package io.raftlog.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how many files of sealed segments are open. Beyond its capacity, the cache closes the least recently used
 * file, and the next read opens that file again. Pinned files, and those with an operation in progress, stay open and
 * do not count against the capacity.
 *
 * <p>Thread-safe. The lock of a file is always taken before that of the cache.
 */
public final class FileCache {
    private static final Logger LOG = LoggerFactory.getLogger(FileCache.class);

    private final int capacity;
    /** The open files that may be closed, least recently used first. */
    @GuardedBy("this")
    private final Set<CachedFile> idle = new LinkedHashSet<>();

    /** @param capacity the number of idle files that stay open */
    public FileCache(int capacity) {
        this.capacity = capacity;
    }

    /**
     * Takes ownership of an open file. The returned file is pinned, so the cache does not close it.
     *
     * @param path where the file will be by the time it is unpinned
     */
    public CachedFile add(Disk disk, Path path, DiskFile file) throws IOException {
        file.prepareTransfer();
        return new CachedFile(disk, path, file);
    }

    private synchronized void setIdle(CachedFile file, boolean isIdle) {
        if (isIdle) {
            idle.add(file);
        } else {
            idle.remove(file);
        }
    }

    private synchronized @Nullable CachedFile nextToEvict() {
        return idle.size() > capacity ? idle.iterator().next() : null;
    }

    private void evict() {
        for (CachedFile file = nextToEvict(); file != null; file = nextToEvict()) {
            file.closeIfIdle();
        }
    }

    /** Thrown when a read cannot reopen a file that the cache has closed, because the file was deleted or replaced. */
    public static final class FileGoneException extends IOException {
        private static final long serialVersionUID = 1L;

        private FileGoneException(Path path) {
            super(path + " was deleted or replaced");
        }
    }

    private interface Operation {
        long on(DiskFile file) throws IOException;
    }

    /**
     * A file that is opened on demand. It must be pinned from a write until the next force, because an fsync through
     * another descriptor may not report that the write has failed.
     */
    public final class CachedFile implements DiskFile {
        private final Disk disk;
        private final Path path;

        @GuardedBy("this")
        private @Nullable DiskFile file;

        @GuardedBy("this")
        private int operations;

        @GuardedBy("this")
        private boolean pinned = true;

        @GuardedBy("this")
        private boolean detached;

        private CachedFile(Disk disk, Path path, DiskFile file) {
            this.disk = disk;
            this.path = path;
            this.file = file;
        }

        /** Keeps the file open from its next operation on, and allows writes. */
        public synchronized void pin() {
            pinned = true;
            setIdle(this, false);
        }

        /** Lets the cache close the file. All writes must have been forced. */
        public void unpin() {
            synchronized (this) {
                pinned = false;
                setIdle(this, isIdle());
            }
            evict();
        }

        /**
         * Opens the file if it was evicted, and makes it the most recently used. A failure is ignored here; the next
         * read reports it.
         */
        public void reopen() {
            try {
                run(open -> 0);
            } catch (IOException e) {
                LOG.debug("cannot reopen {}", path, e);
            }
        }

        /** Ensures that the path is never opened again, because it is about to be deleted or given to another file. */
        public synchronized void detach() {
            detached = true;
        }

        /**
         * Opens another file that is deleted or replaced together with this one. The cache does not count it.
         *
         * @throws FileGoneException if this file is {@linkplain #detach detached}
         */
        public synchronized DiskFile openSibling(Path sibling) throws IOException {
            if (detached) {
                throw new FileGoneException(sibling);
            }
            return disk.open(sibling);
        }

        /** Like {@link #openSibling}, for this file itself; see {@link Disk#openUncached}. */
        public DiskFile openUncached() throws IOException {
            requireAttached();
            // Opening reads from the device, so it must not hold the lock that other readers need.
            DiskFile opened = disk.openUncached(path);
            try {
                requireAttached();
                return opened;
            } catch (FileGoneException e) {
                opened.close();
                throw e;
            }
        }

        private synchronized void requireAttached() throws FileGoneException {
            if (detached) {
                throw new FileGoneException(path);
            }
        }

        @Override
        public long size() throws IOException {
            return run(DiskFile::size);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return (int) run(open -> open.read(target, position));
        }

        @Override
        public long transferTo(WritableByteChannel target, long position, long count) throws IOException {
            return run(open -> open.transferTo(target, position, count));
        }

        @Override
        public void write(List<ByteBuffer> buffers, long position) throws IOException {
            writable().write(buffers, position);
        }

        @Override
        public void force() throws IOException {
            writable().force();
        }

        @Override
        public void truncate(long size) throws IOException {
            writable().truncate(size);
        }

        @Override
        public synchronized void close() throws IOException {
            detached = true;
            closeFile();
        }

        private synchronized DiskFile writable() throws IOException {
            if (!pinned) {
                throw new IllegalStateException(path + " is written to, but not pinned");
            }
            return open();
        }

        private long run(Operation operation) throws IOException {
            DiskFile open = acquire();
            try {
                return operation.on(open);
            } finally {
                if (release()) {
                    evict();
                }
            }
        }

        private synchronized DiskFile acquire() throws IOException {
            if (isIdle()) {
                setIdle(this, false);
            }
            DiskFile open = open();
            operations++;
            return open;
        }

        /**
         * Ends an operation on the file, and returns whether the file has become idle. A pinned file never becomes
         * idle, so reading it never takes the lock of the cache.
         */
        private synchronized boolean release() {
            operations--;
            if (isIdle()) {
                setIdle(this, true);
            }
            return isIdle();
        }

        private synchronized boolean isIdle() {
            return file != null && !pinned && operations == 0;
        }

        private synchronized DiskFile open() throws IOException {
            if (file != null) {
                return file;
            }
            if (detached) {
                throw new FileGoneException(path);
            }
            DiskFile opened = disk.open(path);
            try {
                opened.prepareTransfer();
            } catch (IOException e) {
                opened.close();
                throw e;
            }
            file = opened;
            return opened;
        }

        private synchronized void closeIfIdle() {
            try {
                if (isIdle()) {
                    closeFile();
                }
            } catch (IOException e) {
                // Only log the failure: the file has no unforced writes, and eviction must not fail an unrelated read.
                LOG.warn("cannot close {}", path, e);
            }
        }

        private synchronized void closeFile() throws IOException {
            setIdle(this, false);
            try (DiskFile open = file) {
                file = null;
            }
        }
    }
}
