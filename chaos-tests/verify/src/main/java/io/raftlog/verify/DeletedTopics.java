package io.raftlog.verify;

import io.raftlog.model.PartitionId;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the files of deleted topics disappear from the nodes' disks.
 *
 * <p>Confined to one thread at a time.
 */
final class DeletedTopics {
    /**
     * The subdirectories of a data directory that are searched. The names of their entries begin with a partition id.
     */
    private static final List<String> DIRECTORIES = List.of("partitions", "raft", "raft/quarantined", "trash");

    private static final Pattern ID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final List<Path> dataDirectories;
    private final Map<UUID, Long> deletedAtNanos = new HashMap<>();

    DeletedTopics(List<Path> dataDirectories) {
        this.dataDirectories = List.copyOf(dataDirectories);
    }

    void add(UUID topicId, long nowNanos) {
        deletedAtNanos.putIfAbsent(topicId, nowNanos);
    }

    void clear() {
        deletedAtNanos.clear();
    }

    /** Returns the directories that still exist although their topic was deleted at least {@code age} ago. */
    List<Path> leftovers(Duration age, long nowNanos) {
        List<Path> left = new ArrayList<>();
        for (Path data : dataDirectories) {
            for (String directory : DIRECTORIES) {
                // A directory may be missing, for example while a fault has wiped or unmounted the disk.
                for (File entry : Objects.requireNonNullElse(
                        data.resolve(directory).toFile().listFiles(), new File[0])) {
                    Matcher id = ID.matcher(entry.getName());
                    Long deleted = id.lookingAt()
                            ? deletedAtNanos.get(PartitionId.toTopicId(UUID.fromString(id.group())))
                            : null;
                    if (deleted != null && nowNanos - deleted >= age.toNanos()) {
                        left.add(entry.toPath());
                    }
                }
            }
        }
        return left;
    }
}
