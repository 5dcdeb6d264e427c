package io.raftlog.tools.search;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * The bucket of a cluster's tiered topics, which is a directory.
 *
 * <p>Confined to one thread.
 */
final class Bucket {
    /** The prefix of the keys of segments and manifests. */
    static final String TOPICS = "topics/";

    private final Path present;
    private final Path away;

    Bucket(Path directory) throws IOException {
        this.present = Files.createDirectories(directory);
        this.away = Path.of(directory + ".away");
    }

    Path directory() {
        return present;
    }

    String url() {
        return "file://" + present;
    }

    Map<String, String> settings(Duration deleteDelay) {
        return Map.of("remote.url", url(), "remote.delete.delay.ms", String.valueOf(deleteDelay.toMillis()));
    }

    boolean isAvailable() {
        return Files.exists(present);
    }

    /** While the bucket is not available, the nodes do not find its directory. */
    void setAvailable(boolean available) throws IOException {
        if (available != isAvailable()) {
            Files.move(available ? away : present, available ? present : away);
        }
    }

    /** Returns the segments and manifests by their keys, also during an outage. */
    Map<Path, byte[]> read() throws IOException {
        Path root = isAvailable() ? present : away;
        Map<Path, byte[]> objects = new HashMap<>();
        read(root, root.resolve(TOPICS), objects);
        return objects;
    }

    private static void read(Path root, Path directory, Map<Path, byte[]> objects) throws IOException {
        File[] files = directory.toFile().listFiles();
        for (File file : files == null ? new File[0] : files) {
            if (file.isDirectory()) {
                read(root, file.toPath(), objects);
                continue;
            }
            try {
                objects.put(root.relativize(file.toPath()), Files.readAllBytes(file.toPath()));
            } catch (NoSuchFileException deleted) {
                // It is no copy any more.
            }
        }
    }
}
