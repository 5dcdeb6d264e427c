package io.raftlog.fault.disk;

import io.raftlog.fault.system.SystemTool;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An ext4 file system on a loop device. It can simulate a power cut, which loses all unsynced data. Requires root, and
 * Python for one ioctl. {@link #unavailable} reports missing prerequisites.
 *
 * <p>Confined to one thread, except for {@link #close}.
 */
public final class LoopDisk implements AutoCloseable {
    /**
     * A Python script that shuts file systems down immediately, without flushing their journals. It uses
     * {@code EXT4_IOC_SHUTDOWN} with {@code EXT4_GOING_FLAGS_NOLOGFLUSH}.
     */
    private static final String SHUTDOWN_SCRIPT = """
            import fcntl, os, struct, sys
            for fd in [os.open(path, os.O_RDONLY) for path in sys.argv[1:]]:
                fcntl.ioctl(fd, 0x8004587D, struct.pack('I', 2))
            """;

    private static final List<String> PROGRAMS =
            List.of("mkfs.ext4", "mount", "umount", "losetup", "fallocate", "python3");
    /**
     * When the disk is filled up, this many bytes at the end are consumed by small writes instead of {@code fallocate}.
     * The file system may need some of the space for metadata, so allocating all of it at once could fail.
     */
    private static final long TAIL_BYTES = 8 << 20;

    private final Path image;
    private final Path mountPoint;
    private boolean mounted;
    private boolean closed;
    private boolean shutDown;

    LoopDisk(Path image, Path mountPoint) {
        this.image = image;
        this.mountPoint = mountPoint;
    }

    /** Returns the reason why loop devices cannot be used on this host, or empty if they can. The result is cached. */
    public static Optional<String> unavailable() {
        return Probe.UNAVAILABLE;
    }

    private static final class Probe {
        static final Optional<String> UNAVAILABLE = probe();
    }

    private static Optional<String> probe() {
        Optional<String> missing = SystemTool.missingFor("mounting", PROGRAMS);
        if (missing.isPresent()) {
            return missing;
        }
        try {
            Path folder = Files.createTempDirectory("raftlog-loop");
            LoopDisk probe = new LoopDisk(folder.resolve("image"), folder.resolve("mounted"));
            try (probe) {
                probe.format(8 << 20);
                probe.mount();
                cutPower(List.of(probe));
            } finally {
                Files.deleteIfExists(probe.image);
                Files.deleteIfExists(probe.mountPoint);
                Files.deleteIfExists(folder);
            }
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("cannot mount and shut down an ext4 image: " + e.getMessage());
        }
    }

    /** Creates an empty disk and mounts it. */
    public static LoopDisk create(Path image, Path mountPoint, long bytes) {
        LoopDisk disk = new LoopDisk(image, mountPoint);
        disk.formatAndMount(bytes);
        return disk;
    }

    /** Creates an empty file system and mounts it. */
    void formatAndMount(long bytes) {
        format(bytes);
        mount();
    }

    private void format(long bytes) {
        try {
            Files.createDirectories(image.toAbsolutePath().getParent());
            Files.createDirectories(mountPoint);
            try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
                file.setLength(bytes);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        SystemTool.run("mkfs.ext4", "-q", "-F", "-m", "0", image.toString());
    }

    /** The file that contains the file system. */
    Path image() {
        return image;
    }

    public Path mountPoint() {
        return mountPoint;
    }

    /**
     * Mounts the disk with a long journal commit interval, so that a power cut loses as much unsynced data as possible.
     */
    public synchronized void mount() {
        if (closed) {
            throw new IllegalStateException(mountPoint + " is closed");
        }
        if (shutDown && !SystemTool.run("losetup", "-j", image.toString()).isBlank()) {
            replaceImageByCopy();
        }
        SystemTool.run("mount", "-o", "loop,commit=300", image.toString(), mountPoint.toString());
        mounted = true;
        shutDown = false;
    }

    /**
     * Replaces the image with a copy, so that the next mount gets a new file system instance. Another process's mount
     * namespace may still hold the instance that was shut down. Mounting the same image would reuse that instance, on
     * which every access fails.
     */
    private void replaceImageByCopy() {
        String copy = image + ".copy";
        SystemTool.run("cp", "--sparse=always", image.toString(), copy);
        SystemTool.run("mv", copy, image.toString());
    }

    /** Unmounts the disk; no file on it may be open. */
    public synchronized void unmount() {
        if (mounted) {
            SystemTool.run("umount", mountPoint.toString());
            mounted = false;
        }
    }

    /**
     * Cuts the power of these disks. All later accesses fail.
     *
     * <p>Every process that writes to them must be paused. An fsync that overlaps ext4's shutdown can report success
     * although its data is lost. After a real power cut no process would see that result.
     */
    public static void cutPower(List<LoopDisk> disks) {
        List<String> command = new ArrayList<>(List.of("python3", "-c", SHUTDOWN_SCRIPT));
        disks.forEach(disk -> command.add(disk.mountPoint.toString()));
        SystemTool.run(command);
        disks.forEach(disk -> disk.shutDown = true);
    }

    /** The free space in bytes. */
    public long free() {
        try {
            return Files.getFileStore(mountPoint).getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills the disk until only {@code freeBytes} are free. */
    public void fillTo(long freeBytes) {
        Path filler = mountPoint.resolve("filler");
        long bulk = free() - freeBytes - TAIL_BYTES;
        if (bulk > 0) {
            // Allocates space without writing, so the image does not grow.
            SystemTool.run("fallocate", "-o", "" + sizeOf(filler), "-l", "" + bulk, filler.toString());
        }
        byte[] block = new byte[1 << 16];
        try (RandomAccessFile file = new RandomAccessFile(filler.toFile(), "rw")) {
            file.seek(file.length());
            for (long left = free() - freeBytes; left > 0; left = free() - freeBytes) {
                file.write(block, 0, (int) Math.min(block.length, left));
            }
        } catch (IOException full) {
            // The write failed because the disk is full, so there is nothing left to fill.
            return;
        }
    }

    private static long sizeOf(Path file) {
        return file.toFile().length();
    }

    /** Deletes the file that {@link #fillTo} created. */
    public void empty() {
        try {
            Files.deleteIfExists(mountPoint.resolve("filler"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Unmounts the disk, and makes all later calls of {@link #mount} fail, including concurrent ones. */
    @Override
    public synchronized void close() {
        closed = true;
        unmount();
    }
}
