package io.raftlog.log.disk;

import com.google.common.primitives.Bytes;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * An in-memory disk that tracks unforced changes, so that it can produce every state that a power failure could leave;
 * see {@link CrashStates}.
 *
 * <p>It gives only the guarantees of POSIX. A force makes the bytes and length of one file durable; syncing a directory
 * makes its names durable, in the order of the changes. Any other change may or may not survive a crash, independently
 * of the others. Changes may be reordered, a write may be torn, and a file may grow without its data.
 *
 * <p>Confined to one thread.
 */
public final class SimulatedDisk implements Disk {
    /** A file's bytes, independent of its name. */
    static final class Content {
        byte[] durable;
        byte[] current;

        /** Whether a failed force has dropped writes, which {@link #current} still has. */
        boolean lostWrites;

        Content(byte[] bytes) {
            durable = bytes;
            current = bytes;
        }
    }

    /** A change that is not durable yet. */
    sealed interface Change {}

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared, so array equality does not matter.
    record Write(Content file, int position, byte[] bytes) implements Change {}

    record Resize(Content file, int size) implements Change {}

    record Link(Path name, Content file) implements Change {}

    record Unlink(Path name) implements Change {}

    /** An atomic rename: after a crash the file has exactly one of the two names. */
    record Rename(Path from, Path to, Content file) implements Change {}

    /** A hook that is called before every mutating or syncing operation. */
    @FunctionalInterface
    public interface Step {
        void before(String operation) throws IOException;
    }

    /** Thrown by every mutating operation once the number of changes allowed by {@link #crashAfter} is used up. */
    public static final class CrashedException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private final Set<Path> directories = new HashSet<>();
    private final Map<Path, Content> names = new TreeMap<>();
    private final Map<Path, Content> durableNames = new TreeMap<>();
    private final List<Change> pending = new ArrayList<>();
    private Step step = operation -> {};
    private boolean failNextForce;
    private int changesUntilCrash = Integer.MAX_VALUE;
    private long bytesRead;

    public SimulatedDisk() {}

    /** A disk with these files, all durable. */
    SimulatedDisk(Set<Path> directories, Map<Path, byte[]> files) {
        this.directories.addAll(directories);
        files.forEach(this::place);
    }

    public void beforeEachStep(Step step) {
        this.step = step;
    }

    /**
     * Makes the next force or sync fail as on Linux: the unwritten changes are dropped, so a second force would succeed
     * although they are not on disk.
     */
    public void failNextForce() {
        failNextForce = true;
    }

    /** Allows this many more changes. Later ones fail until {@link #crash} is called. */
    public void crashAfter(int changes) {
        changesUntilCrash = changes;
    }

    /** Simulates a power cut that loses every unforced change. */
    public void crash() {
        restartAs(CrashStates.of(this).worst());
    }

    /** Simulates a power cut that keeps a random subset of the unforced changes. */
    public void crash(RandomGenerator random) {
        restartAs(CrashStates.of(this).any(random));
    }

    /** Simulates a power cut or, half of the time, a killed process, whose unforced changes stay in the page cache. */
    public void crashOrKill(RandomGenerator random) {
        if (random.nextBoolean()) {
            crash(random);
        } else {
            changesUntilCrash = Integer.MAX_VALUE;
        }
    }

    private void restartAs(SimulatedDisk state) {
        names.clear();
        durableNames.clear();
        pending.clear();
        names.putAll(state.names);
        durableNames.putAll(state.names);
        failNextForce = false;
        changesUntilCrash = Integer.MAX_VALUE;
    }

    private void beforeChange(String operation) throws IOException {
        if (changesUntilCrash <= 0) {
            throw new CrashedException();
        }
        changesUntilCrash--;
        step.before(operation);
    }

    /** Creates or replaces a file, durably, as if another process had written it. */
    public void place(Path file, byte[] bytes) {
        Content content = new Content(bytes.clone());
        pending.remove(new Unlink(file));
        names.put(file, content);
        durableNames.put(file, content);
    }

    public byte[] contentOf(Path file) {
        return Objects.requireNonNull(names.get(file)).current.clone();
    }

    public boolean exists(Path file) {
        return names.containsKey(file);
    }

    /** Whether the forced content of a file with a durable name has these bytes. */
    public boolean isDurable(byte[] bytes, Predicate<Path> names) {
        return durableNames.entrySet().stream()
                .anyMatch(file -> names.test(file.getKey()) && Bytes.indexOf(file.getValue().durable, bytes) >= 0);
    }

    public List<Path> subdirectories(Path directory) {
        return directories.stream()
                .filter(each -> directory.equals(each.getParent()))
                .sorted()
                .toList();
    }

    public long bytesRead() {
        return bytesRead;
    }

    Set<Path> directories() {
        return Set.copyOf(directories);
    }

    Map<Path, Content> durableNames() {
        return durableNames;
    }

    List<Change> pending() {
        return pending;
    }

    /** Returns the current content of all files, including unforced changes. */
    public Map<Path, byte[]> files() {
        Map<Path, byte[]> files = new TreeMap<>();
        names.forEach((name, content) -> files.put(name, content.current.clone()));
        return files;
    }

    @Override
    public void createDirectories(Path directory) {
        for (Path at = directory; at != null; at = at.getParent()) {
            directories.add(at);
        }
    }

    @Override
    public boolean isDirectory(Path path) {
        return directories.contains(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        if (!directories.contains(directory)) {
            throw new FileNotFoundException(directory.toString());
        }
        return names.keySet().stream()
                .filter(name -> directory.equals(name.getParent()))
                .map(name -> String.valueOf(name.getFileName()))
                .toList();
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        beforeChange("create " + file);
        if (names.containsKey(file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        if (!directories.contains(Objects.requireNonNull(file.getParent()))) {
            throw new FileNotFoundException(file.toString());
        }
        Content content = new Content(new byte[0]);
        names.put(file, content);
        pending.add(new Link(file, content));
        return new OpenFile(file, content);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        Content content = names.get(file);
        if (content == null) {
            throw new FileNotFoundException(file.toString());
        }
        return new OpenFile(file, content);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        beforeChange("rename " + from + " to " + to);
        Content content = names.remove(from);
        if (content == null) {
            throw new FileNotFoundException(from.toString());
        }
        names.put(to, content);
        pending.add(new Rename(from, to, content));
    }

    @Override
    public void delete(Path file) throws IOException {
        beforeChange("delete " + file);
        if (names.remove(file) != null) {
            pending.add(new Unlink(file));
        }
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        beforeChange("sync " + directory);
        if (fails()) {
            pending.removeIf(change -> isIn(directory, change));
            throw new IOException("sync of " + directory + " failed");
        }
        for (Change change : pending) {
            if (isIn(directory, change)) {
                applyName(change, durableNames);
            }
        }
        pending.removeIf(change -> isIn(directory, change));
    }

    private static boolean isIn(Path directory, Change change) {
        if (change instanceof Link link) {
            return directory.equals(link.name().getParent());
        }
        if (change instanceof Unlink unlink) {
            return directory.equals(unlink.name().getParent());
        }
        // A rename is atomic, so the sync of its target directory makes all of it durable.
        return change instanceof Rename rename && directory.equals(rename.to().getParent());
    }

    static void applyName(Change change, Map<Path, Content> names) {
        if (change instanceof Link link) {
            names.put(link.name(), link.file());
        } else if (change instanceof Unlink unlink) {
            names.remove(unlink.name());
        } else if (change instanceof Rename rename) {
            names.remove(rename.from());
            names.put(rename.to(), rename.file());
        }
    }

    static boolean isOf(Content file, Change change) {
        return (change instanceof Write write && write.file() == file)
                || (change instanceof Resize resize && resize.file() == file);
    }

    /**
     * The file's content after a torn write of which only the bytes {@code from..to} reached the disk. The file grows
     * to at least {@code position + length}.
     */
    static byte[] written(byte[] before, int position, byte[] bytes, int from, int to, int length) {
        byte[] after = Arrays.copyOf(before, Math.max(before.length, position + length));
        System.arraycopy(bytes, from, after, position + from, to - from);
        return after;
    }

    private boolean fails() {
        boolean fails = failNextForce;
        failNextForce = false;
        return fails;
    }

    private final class OpenFile implements DiskFile {
        private final Path name;
        private final Content content;

        private OpenFile(Path name, Content content) {
            this.name = name;
            this.content = content;
        }

        @Override
        public long size() {
            return content.current.length;
        }

        @Override
        public void write(List<ByteBuffer> buffers, long position) throws IOException {
            beforeChange("write to " + name);
            ByteBuffer all = ByteBuffer.allocate(
                    buffers.stream().mapToInt(ByteBuffer::remaining).sum());
            buffers.forEach(buffer -> all.put(buffer.duplicate()));
            int at = Math.toIntExact(position);
            content.current = written(content.current, at, all.array(), 0, all.capacity(), all.capacity());
            pending.add(new Write(content, at, all.array()));
        }

        @Override
        public int read(ByteBuffer target, long position) {
            int count = Math.max(0, Math.min(target.remaining(), content.current.length - (int) position));
            if (count > 0) {
                target.put(content.current, (int) position, count);
            }
            bytesRead += count;
            return count;
        }

        @Override
        public void force() throws IOException {
            beforeChange("force " + name);
            boolean fails = fails();
            if (!fails) {
                content.durable = content.lostWrites ? writtenBack() : content.current;
            }
            pending.removeIf(change -> isOf(content, change));
            if (fails) {
                content.lostWrites = true;
                throw new IOException("force of " + name + " failed");
            }
        }

        /** The durable content with only the changes since the last force. */
        private byte[] writtenBack() {
            byte[] bytes = content.durable;
            for (Change change : pending) {
                if (isOf(content, change) && change instanceof Write write) {
                    int length = write.bytes().length;
                    bytes = written(bytes, write.position(), write.bytes(), 0, length, length);
                } else if (isOf(content, change) && change instanceof Resize resize) {
                    bytes = Arrays.copyOf(bytes, resize.size());
                }
            }
            return Arrays.copyOf(bytes, content.current.length);
        }

        @Override
        public void truncate(long size) throws IOException {
            beforeChange("truncate " + name);
            if (size < content.current.length) {
                content.current = Arrays.copyOf(content.current, (int) size);
                pending.add(new Resize(content, (int) size));
            }
        }

        @Override
        public void close() {}
    }
}
