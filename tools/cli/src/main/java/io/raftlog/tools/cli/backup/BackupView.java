package io.raftlog.tools.cli.backup;

import io.raftlog.tools.Units;
import io.raftlog.tools.backup.Manifest;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.Topic;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * The summary of a backup in the output of commands.
 *
 * @param folder the backup's folder
 * @param begun the start time; every record acknowledged before it is in the backup
 * @param groups the groups with offsets in the backup
 */
record BackupView(
        String folder, Instant begun, int topics, int partitions, long records, long bytes, List<String> groups) {
    static BackupView of(Path folder, Manifest manifest) {
        return new BackupView(
                folder.toString(),
                manifest.begun(),
                manifest.topics().size(),
                manifest.topics().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum(),
                manifest.topics().stream().mapToLong(Topic::records).sum(),
                manifest.topics().stream().mapToLong(Topic::bytes).sum(),
                manifest.groups().stream().map(Group::id).toList());
    }

    String summary() {
        return String.join(
                " · ",
                Units.plural(topics, "topic"),
                Units.plural(partitions, "partition"),
                Units.count(records) + " records",
                Units.bytes(bytes),
                "offsets of " + Units.plural(groups.size(), "group"));
    }
}
