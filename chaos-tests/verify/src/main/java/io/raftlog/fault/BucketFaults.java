package io.raftlog.fault;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Uninterruptibles;
import io.raftlog.common.DaemonThreads;
import io.raftlog.fault.system.SystemTool;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.ObjectStore;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Keeps disturbing the directory that a local cluster uses as its bucket, independently of the faults of the nodes. The bucket is down for
 * some seconds, or for that long objects have a flipped bit, are missing, or hang their readers.
 * Each fault is undone, because the bucket may have the only copy.
 *
 * <p>Thread-safe. The faults run on a thread of their own until {@link #close}.
 */
public final class BucketFaults implements Closeable {
    private static final int MAX_FAULT_MS = 12_000;
    private static final int MAX_PAUSE_MS = 20_000;

    /** Most readers are near the end, and so are the uploads that a replica is about to check. */
    private static final int NEWEST_OBJECTS = 6;

    private final Path bucket;
    private final Path away;
    private final Random random;
    private final Consumer<String> progress;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final CompletableFuture<Void> done;

    /** @param duration no fault begins after it */
    public BucketFaults(Path bucket, long seed, Duration duration, Consumer<String> progress) {
        this.bucket = bucket;
        this.away = bucket.resolveSibling("bucket.away");
        this.random = new Random(seed);
        this.progress = progress;
        this.done = CompletableFuture.runAsync(
                () -> run(System.nanoTime() + duration.toNanos()), task -> DaemonThreads.start("bucket-faults", task));
    }

    private void run(long endNanos) {
        try {
            while (pass(MAX_PAUSE_MS) && System.nanoTime() - endNanos < 0) {
                switch (random.nextInt(4)) {
                    case 0 -> takeDown();
                    case 1 -> freeze();
                    case 2 -> damage(/* flips= */ true);
                    default -> damage(/* flips= */ false);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot disturb the bucket", e);
        }
    }

    /** Waits for a random time. Returns false if this object was closed. */
    private boolean pass(int maxMs) {
        return !Uninterruptibles.awaitUninterruptibly(stopped, random.nextInt(maxMs), TimeUnit.MILLISECONDS);
    }

    private void takeDown() throws IOException {
        progress.accept("the bucket down");
        // A link to nowhere keeps a node that starts meanwhile from getting a new, empty directory.
        Files.move(bucket, away);
        Files.createSymbolicLink(bucket, away.resolve("down"));
        try {
            pass(MAX_FAULT_MS);
        } finally {
            Files.delete(bucket);
            Files.move(away, bucket);
        }
    }

    /** Puts a named pipe in the place of objects. Opening it blocks, and cannot be interrupted, as on a file server that hangs. */
    private void freeze() throws IOException {
        Path pipe = bucket.resolveSibling("bucket.pipe");
        SystemTool.run("mkfifo", pipe.toString());
        Map<Path, byte[]> originals = new HashMap<>();
        try {
            for (Path file : newestObjects()) {
                originals.put(file, Files.readAllBytes(file));
                Files.move(Files.createLink(away, pipe), file, StandardCopyOption.ATOMIC_MOVE);
            }
            progress.accept(originals.size() + " objects of the bucket frozen");
            pass(MAX_FAULT_MS);
        } finally {
            restore(originals);
            // This releases the readers, whose reads then fail.
            FileChannel.open(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE)
                    .close();
            Files.delete(pipe);
        }
    }

    private void damage(boolean flips) throws IOException {
        Map<Path, byte[]> originals = new HashMap<>();
        try {
            for (Path file : newestObjects()) {
                byte[] content = Files.readAllBytes(file);
                originals.put(file, content.clone());
                content[random.nextInt(content.length)] ^= 1;
                if (flips) {
                    replace(file, content);
                } else {
                    Files.delete(file);
                }
            }
            progress.accept(originals.size() + " objects of the bucket " + (flips ? "with a flipped bit" : "missing"));
            pass(MAX_FAULT_MS);
        } finally {
            restore(originals);
        }
    }

    private void restore(Map<Path, byte[]> originals) throws IOException {
        for (Map.Entry<Path, byte[]> original : originals.entrySet()) {
            replace(original.getKey(), original.getValue());
        }
    }

    private void replace(Path file, byte[] content) throws IOException {
        Files.move(Files.write(away, content), file, StandardCopyOption.ATOMIC_MOVE);
    }

    private List<Path> newestObjects() throws IOException {
        return segmentObjects().entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, ObjectStore.Metadata> object) ->
                                object.getValue().modified())
                        .reversed())
                .limit(NEWEST_OBJECTS)
                .map(object -> bucket.resolve(object.getKey()))
                .toList();
    }

    private Map<String, ObjectStore.Metadata> segmentObjects() throws IOException {
        return Maps.filterKeys(
                new DirectoryStore(bucket).list("topics/"), key -> key.endsWith(".log") || key.endsWith(".index"));
    }

    /** Ends the current fault. Throws if a fault could not be injected or undone. */
    @Override
    public void close() {
        stopped.countDown();
        done.join();
    }
}
