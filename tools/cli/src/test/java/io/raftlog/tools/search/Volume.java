package io.raftlog.tools.search;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A node's disk, whose page cache outlives the process. The real files are the page cache, so code that bypasses {@link Disk}
 * sees them too. Beside them, the volume keeps the pages of the device that differ from the cache.
 *
 * <p>A failed writeback works as on Linux: the pages stay cached and count as clean, and one force reports the error. Names, and
 * writes that bypass {@link Disk}, are durable at once.
 *
 * <p>Thread-safe. The volumes of a cluster share a lock, so that all can be read at one moment.
 */
final class Volume implements Closeable {
    static final int PAGE_BYTES = 4096;
    static final String WRITEBACK_ERROR = "Input/output error";

    enum Fault {
        NONE,
        /** Writes reach the cache, but not the device. */
        FAILING_WRITEBACK,
        /** No file can be created or grow. */
        FULL
    }

    enum View {
        /** What is left after the worst power cut. */
        DURABLE,
        /** What the device has once the dirty pages are written. */
        WRITTEN_BACK
    }

    private final Disk local = new LocalDisk();
    private final Object lock;
    private final Path folder;
    private final Map<Object, Inode> inodes = new HashMap<>();
    private int crashes;
    private int hits;
    private Fault fault = Fault.NONE;

    Volume(Path folder, Object lock) throws IOException {
        this.folder = folder;
        this.lock = lock;
        Files.createDirectories(root());
    }

    /** The data directory. It changes with each {@link #crash}. */
    Path root() {
        synchronized (lock) {
            return folder.resolve(String.valueOf(crashes));
        }
    }

    /** Returns the disk of a new process, which fails after the next {@link #crash}. */
    Disk mount() {
        synchronized (lock) {
            return new Mount(crashes);
        }
    }

    /** Ends the process. Its threads still run, so the directory is renamed, and its locks are released. */
    void crash() throws IOException {
        synchronized (lock) {
            Path before = root();
            crashes++;
            Files.move(before, root());
            for (Path file : files()) {
                if (file.toString().endsWith("lock")) {
                    Files.delete(root().resolve(file));
                }
            }
        }
    }

    void set(Fault next) throws IOException {
        synchronized (lock) {
            fault = next;
            if (next == Fault.FAILING_WRITEBACK) {
                for (Inode inode : inodes.values()) {
                    inode.writeBack();
                }
            }
        }
    }

    /** Empties the cache. Each dirty page and each new length has reached the device, or not. No process may run. */
    void cutPower(Random random) throws IOException {
        synchronized (lock) {
            for (Inode inode : inodes.values()) {
                int size = random.nextBoolean() ? inode.durableSize : inode.size();
                inode.replace(inode.content(size, page -> page * PAGE_BYTES < size && random.nextBoolean()));
                inode.unreportedError = false;
            }
        }
    }

    /** Writes the dirty pages, and evicts all. */
    void dropCache() throws IOException {
        synchronized (lock) {
            for (Inode inode : inodes.values()) {
                inode.replace(inode.content(View.WRITTEN_BACK));
            }
        }
    }

    /** @param cached whether the cache keeps the old content and hides the damage. The length must then stay the same */
    void damage(Path file, boolean cached, UnaryOperator<byte[]> change) throws IOException {
        synchronized (lock) {
            Inode inode = inodeOf(root().resolve(file));
            inode.writeBack();
            byte[] before = inode.content(View.DURABLE);
            byte[] after = change.apply(before.clone());
            hits += Arrays.equals(before, after) ? 0 : 1;
            if (!cached) {
                inode.replace(after);
                return;
            }
            for (int page = 0; page * PAGE_BYTES < after.length; page++) {
                if (!Arrays.equals(pageOf(before, page), pageOf(after, page))) {
                    inode.device.put(page, pageOf(after, page));
                }
            }
        }
    }

    /** Deletes a file behind the node's back. */
    void lose(Path file) throws IOException {
        synchronized (lock) {
            Files.delete(root().resolve(file));
            hits++;
        }
    }

    /** Grows whenever a fault changes a file or fails a write. */
    int hits() {
        synchronized (lock) {
            return hits;
        }
    }

    private static byte[] pageOf(byte[] content, int page) {
        return Arrays.copyOfRange(content, page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
    }

    /** Returns all files, by their paths below {@link #root}. */
    NavigableMap<Path, byte[]> read(View view) throws IOException {
        synchronized (lock) {
            while (true) {
                try {
                    NavigableMap<Path, byte[]> contents = new TreeMap<>();
                    for (Path file : files()) {
                        Inode inode = inodes.get(keyOf(root().resolve(file)));
                        contents.put(
                                file, inode == null ? Files.readAllBytes(root().resolve(file)) : inode.content(view));
                    }
                    return contents;
                } catch (NoSuchFileException moved) {
                    // The node has moved a directory without its Disk.
                }
            }
        }
    }

    /** Fills an empty volume with the result of {@link #read}. */
    void write(Map<Path, byte[]> contents) throws IOException {
        for (var content : contents.entrySet()) {
            Path file = root().resolve(content.getKey());
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.write(file, content.getValue());
        }
    }

    private List<Path> files() throws IOException {
        Path root = root();
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).map(root::relativize).toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    private Inode inodeOf(Path file) throws IOException {
        Object key = keyOf(file);
        Inode inode = inodes.get(key);
        if (inode == null) {
            inode = new Inode(key, local.open(file));
            inodes.put(key, inode);
        }
        return inode;
    }

    @Override
    public void close() throws IOException {
        synchronized (lock) {
            for (Inode inode : inodes.values()) {
                inode.cache.close();
            }
            inodes.clear();
        }
    }

    /** A file that is open, or differs from the device. It stays open, so that no other file gets its key. */
    private final class Inode {
        final Object key;
        final DiskFile cache;
        /** The pages of the device that may differ from the cache. Those that are not dirty will never be written. */
        final NavigableMap<Integer, byte[]> device = new TreeMap<>();

        final Set<Integer> dirty = new HashSet<>();
        int durableSize;
        int handles;
        boolean unreportedError;

        Inode(Object key, DiskFile cache) throws IOException {
            this.key = key;
            this.cache = cache;
            this.durableSize = size();
        }

        int size() throws IOException {
            return Math.toIntExact(cache.size());
        }

        void markDirty(long from, long to) throws IOException {
            for (int page = (int) (from / PAGE_BYTES); (long) page * PAGE_BYTES < to; page++) {
                if (!device.containsKey(page)) {
                    byte[] old = new byte[PAGE_BYTES];
                    cache.read(ByteBuffer.wrap(old), (long) page * PAGE_BYTES);
                    device.put(page, old);
                }
                dirty.add(page);
            }
        }

        void writeBack() throws IOException {
            if (fault == Fault.FAILING_WRITEBACK) {
                unreportedError |= !dirty.isEmpty();
                hits += dirty.size();
            } else {
                device.keySet().removeAll(dirty);
            }
            dirty.clear();
            durableSize = size();
            device.tailMap((durableSize + PAGE_BYTES - 1) / PAGE_BYTES).clear();
        }

        byte[] content(View view) throws IOException {
            return view == View.DURABLE ? content(durableSize, page -> false) : content(size(), page -> true);
        }

        /** @param written whether a dirty page has reached the device */
        byte[] content(int size, IntPredicate written) throws IOException {
            byte[] content = new byte[size];
            cache.read(ByteBuffer.wrap(content), 0);
            int cached = size();
            device.forEach((page, old) -> {
                int at = page * PAGE_BYTES;
                if (at < size && !(at < cached && dirty.contains(page) && written.test(page))) {
                    System.arraycopy(old, 0, content, at, Math.min(PAGE_BYTES, size - at));
                }
            });
            return content;
        }

        void replace(byte[] content) throws IOException {
            cache.write(List.of(ByteBuffer.wrap(content)), 0);
            cache.truncate(content.length);
            device.clear();
            dirty.clear();
            durableSize = content.length;
        }
    }

    private interface Operation<T> {
        T run() throws IOException;
    }

    private interface Change {
        void run() throws IOException;
    }

    private final class Mount implements Disk {
        private final int process;

        Mount(int process) {
            this.process = process;
        }

        <T> T get(Operation<T> operation) throws IOException {
            synchronized (lock) {
                if (process != crashes) {
                    throw new IOException("the process has ended");
                }
                return operation.run();
            }
        }

        void run(Change change) throws IOException {
            get(() -> {
                change.run();
                return true;
            });
        }

        void requireSpace() throws IOException {
            if (fault == Fault.FULL) {
                hits++;
                throw new IOException("No space left on device");
            }
        }

        @Override
        public void createDirectories(Path directory) throws IOException {
            run(() -> Files.createDirectories(directory));
        }

        @Override
        public boolean isDirectory(Path path) {
            return local.isDirectory(path);
        }

        @Override
        public List<String> list(Path directory) throws IOException {
            return local.list(directory);
        }

        @Override
        public DiskFile create(Path file) throws IOException {
            return get(() -> {
                requireSpace();
                return open(Files.createFile(file));
            });
        }

        @Override
        public DiskFile open(Path file) throws IOException {
            return get(() -> new Handle(this, inodeOf(file), false));
        }

        @Override
        public DiskFile openUncached(Path file) throws IOException {
            return get(() -> new Handle(this, inodeOf(file), true));
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            run(() -> local.rename(from, to));
        }

        @Override
        public void delete(Path file) throws IOException {
            run(() -> local.delete(file));
        }

        @Override
        public void syncDirectory(Path directory) throws IOException {
            run(() -> {});
        }
    }

    private final class Handle implements DiskFile {
        private final Mount mount;
        private final Inode inode;
        private final boolean uncached;
        private boolean closed;

        Handle(Mount mount, Inode inode, boolean uncached) {
            this.mount = mount;
            this.inode = inode;
            this.uncached = uncached;
            inode.handles++;
        }

        private DiskFile cache() throws IOException {
            if (closed) {
                throw new ClosedChannelException();
            }
            return inode.cache;
        }

        @Override
        public long size() throws IOException {
            return mount.get(() -> cache().size());
        }

        @Override
        public void write(List<ByteBuffer> buffers, long position) throws IOException {
            long end =
                    position + buffers.stream().mapToLong(ByteBuffer::remaining).sum();
            mount.run(() -> {
                if (end > cache().size()) {
                    mount.requireSpace();
                }
                if (end > position) {
                    inode.markDirty(position, end);
                    cache().write(buffers, position);
                }
            });
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return mount.get(() -> {
                int start = target.position();
                int count = cache().read(target, position);
                if (uncached && count > 0 && !inode.device.isEmpty()) {
                    target.put(start, inode.content(View.WRITTEN_BACK), (int) position, count);
                }
                return count;
            });
        }

        @Override
        public void force() throws IOException {
            mount.run(() -> {
                cache();
                inode.writeBack();
                if (inode.unreportedError) {
                    inode.unreportedError = false;
                    throw new IOException(WRITEBACK_ERROR);
                }
            });
        }

        @Override
        public void truncate(long size) throws IOException {
            mount.run(() -> {
                if (size < cache().size()) {
                    inode.markDirty(size, cache().size());
                    cache().truncate(size);
                }
            });
        }

        @Override
        public void close() throws IOException {
            synchronized (lock) {
                if (!closed) {
                    closed = true;
                    if (--inode.handles == 0
                            && inode.device.isEmpty()
                            && !inode.unreportedError
                            && inodes.remove(inode.key, inode)) {
                        inode.cache.close();
                    }
                }
            }
        }
    }
}
