package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The local file system with hooks, for code that also uses {@code Files} and so cannot run on a {@link SimulatedDisk}. */
public class ForwardingDisk implements Disk {
    private final Disk disk = new LocalDisk();
    private final Set<DiskFile> open = ConcurrentHashMap.newKeySet();

    /** A hook that is called before every mutating or syncing operation. */
    protected void beforeChange() throws IOException {}

    /**
     * A hook that replaces every force and directory sync. By default it does nothing, because these tests simulate no
     * power failure.
     */
    protected void onForce() throws IOException {}

    /** The number of files that are open now. */
    public int openFiles() {
        return open.size();
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        beforeChange();
        Files.createDirectories(directory);
    }

    @Override
    public boolean isDirectory(Path path) {
        return disk.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        beforeChange();
        return new ForwardingFile(disk.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return new ForwardingFile(disk.open(file));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        beforeChange();
        disk.rename(from, to);
    }

    @Override
    public void delete(Path file) throws IOException {
        beforeChange();
        disk.delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        beforeChange();
        onForce();
    }

    private final class ForwardingFile implements DiskFile {
        private final DiskFile file;

        ForwardingFile(DiskFile file) {
            this.file = file;
            open.add(file);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void write(List<ByteBuffer> buffers, long position) throws IOException {
            beforeChange();
            file.write(buffers, position);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void force() throws IOException {
            beforeChange();
            onForce();
        }

        @Override
        public void truncate(long size) throws IOException {
            beforeChange();
            file.truncate(size);
        }

        @Override
        public void close() throws IOException {
            open.remove(file);
            file.close();
        }
    }
}
