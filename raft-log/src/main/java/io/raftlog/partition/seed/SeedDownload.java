package io.raftlog.partition.seed;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.partition.seed.SeedPlan.Transfer;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/**
 * One attempt to download a seed. If the attempt is interrupted, the received files stay in the directory and the next
 * attempt continues from them. The seed counts as complete only once the directory has a {@link SeedMarker}.
 *
 * <p>Confined to one thread.
 */
final class SeedDownload {
    /** The number of bytes between fsyncs. One large fsync at the end would delay the fsyncs of all partitions. */
    private static final long FORCE_INTERVAL_BYTES = 16L << 20;

    private static final int READ_BYTES = 256 << 10;

    private final Disk disk;
    private final Path directory;
    private final ReplicaSpace space;
    private final SeedCheck check;
    private final AtomicLong remainingBytes = new AtomicLong();

    SeedDownload(Disk disk, Path directory, ReplicaSpace space, SeedCheck check) {
        this.disk = disk;
        this.directory = directory;
        this.space = space;
        this.check = check;
    }

    /**
     * Downloads the whole seed.
     *
     * @param atLeastIndex a seed that ends before this entry is rejected
     * @param wanted polled between chunks and segments; the attempt stops when it returns false
     */
    EntryPosition run(SeedSource.Session session, long atLeastIndex, BooleanSupplier wanted) throws IOException {
        SeedManifest manifest = session.manifest();
        if (manifest.position().index() < atLeastIndex) {
            throw new SeedRejectedException(
                    "the seed ends with Raft " + manifest.position() + ", entry " + atLeastIndex + " is needed");
        }
        disk.createDirectories(directory);
        SeedMarker.remove(disk, directory);
        SeedPlan plan = SeedPlan.of(manifest, held());
        remainingBytes.set(plan.bytesToFetch());
        requireSpace(plan);
        for (String name : plan.discarded()) {
            disk.delete(directory.resolve(name));
        }
        for (Transfer transfer : plan.transfers()) {
            receive(session, transfer, wanted);
        }
        disk.syncDirectory(directory);
        checkOrDiscard(manifest, wanted);
        SeedMarker.write(disk, directory, manifest.position());
        return manifest.position();
    }

    /** The bytes that the last attempt has not received yet. Thread-safe. */
    long remainingBytes() {
        return Math.max(0, remainingBytes.get());
    }

    private void checkOrDiscard(SeedManifest manifest, BooleanSupplier wanted) throws IOException {
        boolean kept = false;
        try {
            check.check(directory, manifest, wanted);
            kept = true;
        } catch (SeedUnavailableException e) {
            // The check was cancelled and the files may be valid, so keep them for the next attempt.
            kept = true;
            throw e;
        } finally {
            if (!kept) {
                // It is unknown which file is damaged, so all are deleted before the next attempt.
                for (String name : disk.list(directory)) {
                    disk.delete(directory.resolve(name));
                }
            }
        }
    }

    private Map<String, Long> held() throws IOException {
        Map<String, Long> held = new HashMap<>();
        for (String name : disk.list(directory)) {
            try (DiskFile file = disk.open(directory.resolve(name))) {
                held.put(name, file.size());
            }
        }
        return held;
    }

    private void requireSpace(SeedPlan plan) throws IOException {
        long free = space.bytes();
        if (free < plan.bytesToFetch()) {
            throw new SeedUnavailableException("no room for the seed in " + directory + ": " + plan.bytesToFetch()
                    + " bytes are needed, " + free + " are available");
        }
    }

    private void receive(SeedSource.Session session, Transfer transfer, BooleanSupplier wanted) throws IOException {
        Path path = directory.resolve(transfer.file().name());
        try (DiskFile file = transfer.heldBytes() > 0 ? disk.open(path) : disk.create(path)) {
            if (transfer.heldBytes() > 0) {
                file.truncate(transfer.heldBytes());
            }
            CRC32C crc = crcOf(file, path, transfer.heldBytes());
            session.request(transfer.file().name(), transfer.heldBytes(), (int) crc.getValue());
            var received = new FileTransfer(transfer.file(), transfer.heldBytes(), crc);
            long unforced = 0;
            while (!received.complete()) {
                if (!wanted.getAsBoolean()) {
                    throw new SeedUnavailableException("the seed is no longer needed");
                }
                SeedChunk chunk = session.next();
                received.accept(chunk);
                if (chunk.position() == 0 && transfer.heldBytes() > 0) {
                    file.truncate(0);
                }
                file.write(List.of(chunk.bytes()), chunk.position());
                remainingBytes.addAndGet(-chunk.bytes().remaining());
                unforced += chunk.bytes().remaining();
                if (unforced >= FORCE_INTERVAL_BYTES) {
                    force(file, path);
                    unforced = 0;
                }
            }
            if (transfer.file().lastModifiedMs() > 0) {
                disk.setLastModifiedMs(path, transfer.file().lastModifiedMs());
            }
            force(file, path);
        }
    }

    private void force(DiskFile file, Path path) throws IOException {
        boolean done = false;
        try {
            file.force();
            done = true;
        } finally {
            if (!done) {
                // Delete the file: after a failed force, a later force could succeed without the data being on disk.
                disk.delete(path);
            }
        }
    }

    private static CRC32C crcOf(DiskFile file, Path path, long bytes) throws IOException {
        var crc = new CRC32C();
        ByteBuffer window = ByteBuffer.allocate((int) Math.min(READ_BYTES, bytes));
        for (long position = 0; position < bytes; position += window.limit()) {
            window.clear().limit((int) Math.min(window.capacity(), bytes - position));
            if (file.read(window, position) < window.limit()) {
                throw new IOException(path + " became shorter than " + bytes + " bytes while it was read");
            }
            crc.update(window.flip());
        }
        return crc;
    }
}
