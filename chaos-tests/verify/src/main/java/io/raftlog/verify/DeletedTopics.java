package io.raftlog.verify;

import io.raftlog.model.PartitionId;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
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

    /** For each data directory and deleted topic: when it was deleted, or last seen without files. A rollback brings files back. */
    private final Map<Path, Map<UUID, Long>> dueSinceNanos = new LinkedHashMap<>();

    DeletedTopics(List<Path> dataDirectories) {
        dataDirectories.forEach(data -> dueSinceNanos.put(data, new HashMap<>()));
    }

    void add(UUID topicId, long nowNanos) {
        dueSinceNanos.values().forEach(topics -> topics.putIfAbsent(topicId, nowNanos));
    }

    void clear() {
        dueSinceNanos.values().forEach(Map::clear);
    }

    /** Returns the directories that have existed for at least {@code age} since their topic was deleted. */
    List<Path> leftovers(Duration age, long nowNanos) {
        List<Path> left = new ArrayList<>();
        dueSinceNanos.forEach((data, topics) -> {
            Map<UUID, List<Path>> present = directoriesByTopic(data);
            topics.replaceAll((topic, since) -> present.containsKey(topic) ? since : nowNanos);
            topics.forEach((topic, since) -> {
                if (nowNanos - since >= age.toNanos()) {
                    left.addAll(present.getOrDefault(topic, List.of()));
                }
            });
        });
        return left;
    }

    private static Map<UUID, List<Path>> directoriesByTopic(Path data) {
        Map<UUID, List<Path>> found = new HashMap<>();
        for (String directory : DIRECTORIES) {
            // A directory may be missing, for example while a fault has wiped or unmounted the disk.
            for (File entry :
                    Objects.requireNonNullElse(data.resolve(directory).toFile().listFiles(), new File[0])) {
                Matcher id = ID.matcher(entry.getName());
                if (id.lookingAt()) {
                    found.computeIfAbsent(PartitionId.toTopicId(UUID.fromString(id.group())), _ -> new ArrayList<>())
                            .add(entry.toPath());
                }
            }
        }
        return found;
    }
}
