package io.raftlog.tools.cli.backup;

import io.raftlog.tools.admin.Units;
import io.raftlog.tools.backup.Manifest;
import io.raftlog.tools.backup.Manifest.Group;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.backup.StoredBackup;
import io.raftlog.tools.mirror.AccessCopy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The summary of a backup in the output of commands.
 *
 * @param folder the backup's folder, or its URL
 * @param begun the start time; every record acknowledged before it is in the backup
 * @param selected whether the backup is only of topics that were named
 * @param groups the groups with offsets in the backup
 * @param users the users in the backup
 */
record BackupView(
        String folder,
        String clusterId,
        Instant begun,
        boolean selected,
        int topics,
        int partitions,
        long records,
        long bytes,
        List<String> groups,
        List<String> users,
        int acls,
        int quotas) {
    static BackupView of(StoredBackup backup) {
        return of(backup, backup.manifest().access());
    }

    static BackupView of(StoredBackup backup, Optional<AccessCopy> access) {
        Manifest manifest = backup.manifest();
        return new BackupView(
                backup.location(),
                manifest.clusterId(),
                manifest.begun(),
                !manifest.selection().isEmpty(),
                manifest.topics().size(),
                manifest.topics().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum(),
                manifest.topics().stream().mapToLong(Topic::records).sum(),
                manifest.topics().stream().mapToLong(Topic::bytes).sum(),
                manifest.groups().stream().map(Group::id).toList(),
                access.stream()
                        .flatMap(copy -> copy.users().stream())
                        .map(AccessCopy.UserCopy::name)
                        .toList(),
                access.map(copy -> copy.acls().size()).orElse(0),
                access.map(copy -> copy.quotas().size()).orElse(0));
    }

    String summary() {
        String access = users.size() + acls + quotas == 0
                ? ""
                : " · " + Units.plural(users.size(), "user") + " · " + Units.plural(acls, "rule") + " · "
                        + Units.plural(quotas, "quota");
        return String.join(
                " · ",
                Units.plural(topics, "topic"),
                Units.plural(partitions, "partition"),
                Units.count(records) + " records",
                Units.bytes(bytes),
                "offsets of " + Units.plural(groups.size(), "group") + access);
    }
}
