package io.raftlog.raft.gate;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.common.FileTree;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Manages the quarantined Raft logs. Ratis opens every subdirectory of its storage directory whose name is a group id,
 * so quarantined logs are moved one level down, where Ratis does not look. Each gets a file with the reason.
 *
 * <pre>
 * raft/UUID/               a group's Raft log
 * raft/quarantined/UUID/   one that must not be opened, with quarantine.reason
 *   journal/               links to the journal's files, if its records could not be replayed
 * raft/quarantined/UUID-unreplayed/journal/   the same, if a replay has left records behind a damaged one
 * </pre>
 *
 * <p>Confined to one thread at a time.
 */
final class QuarantinedGroups {
    private static final String REASON = "quarantine.reason";
    /** The ASCII bytes {@code RLQR}, for "raftlog quarantine reason". */
    private static final int MAGIC = 0x524C5152;

    private static final int VERSION = 1;

    private final Disk disk;
    private final Path raftDirectory;
    private final Path quarantineDirectory;

    QuarantinedGroups(Disk disk, Path raftDirectory) {
        this.disk = disk;
        this.raftDirectory = raftDirectory;
        this.quarantineDirectory = raftDirectory.resolve("quarantined");
    }

    /** Every quarantined group, with the reason. */
    Map<UUID, String> all() throws IOException {
        var reasons = new HashMap<UUID, String>();
        if (Files.isDirectory(quarantineDirectory)) {
            try (DirectoryStream<Path> groups = Files.newDirectoryStream(quarantineDirectory)) {
                for (Path group : groups) {
                    Optional<UUID> id = groupId(group);
                    if (id.isPresent()) {
                        reasons.put(
                                id.get(), readReason(group).orElse("quarantined; the file with the reason is missing"));
                    }
                }
            }
        }
        return reasons;
    }

    /** Returns the quarantine reason if a crash interrupted the group's quarantine before its directory was moved. */
    Optional<String> decided(UUID groupId) throws IOException {
        return readReason(raftDirectory.resolve(groupId.toString()));
    }

    /** Durably quarantines a group, by recording the reason and moving its Raft log. */
    void add(UUID groupId, String reason) throws IOException {
        Path log = raftDirectory.resolve(groupId.toString());
        Path target = quarantineDirectory.resolve(groupId.toString());
        disk.createDirectories(quarantineDirectory);
        if (!Files.exists(log)) {
            disk.createDirectories(target);
            reasonIn(target).write(UTF_8.encode(reason));
            return;
        }
        reasonIn(log).write(UTF_8.encode(reason));
        if (Files.exists(target)) {
            // The group was quarantined before. Use another name, so that the first copy, which has more information,
            // is kept.
            target = quarantineDirectory.resolve(groupId + "-again-" + System.currentTimeMillis());
        }
        disk.rename(log, target);
        disk.syncDirectory(quarantineDirectory);
        disk.syncDirectory(raftDirectory);
    }

    /** Durably links the journal's files into a group's Raft log, so that they outlive the start. Must precede {@link #add}. */
    void keepJournal(UUID groupId) throws IOException {
        link(StartGate.journalsIn(raftDirectory), StartGate.journalsIn(raftDirectory.resolve(groupId.toString())));
    }

    /**
     * Durably links journal files to where only {@link #discard} deletes them, and returns that directory. So they outlive a recovery that
     * continues without some of their records.
     */
    Path keepUnreplayed(UUID groupId, Path journals) throws IOException {
        link(journals, unreplayed(groupId));
        return unreplayed(groupId);
    }

    /** The directory of {@link #keepUnreplayed}, which need not exist. */
    Path unreplayed(UUID groupId) {
        return StartGate.journalsIn(quarantineDirectory.resolve(groupId + "-unreplayed"));
    }

    private void link(Path journals, Path kept) throws IOException {
        disk.createDirectories(kept);
        for (String name : disk.list(journals)) {
            if (!Files.exists(kept.resolve(name))) {
                Files.createLink(kept.resolve(name), journals.resolve(name));
            }
        }
        disk.syncDirectory(kept);
    }

    /** The directory of a quarantined group's Raft log. */
    Path log(UUID groupId) {
        return quarantineDirectory.resolve(groupId.toString());
    }

    /** Durably ends the quarantine of a group. It lasts until the Raft log has moved back. */
    void release(UUID groupId) throws IOException {
        FileTree.delete(StartGate.journalsIn(log(groupId)));
        disk.delete(log(groupId).resolve(REASON));
        disk.syncDirectory(log(groupId));
        disk.rename(log(groupId), raftDirectory.resolve(groupId.toString()));
        disk.syncDirectory(raftDirectory);
        disk.syncDirectory(quarantineDirectory);
    }

    /** Deletes the Raft log of a quarantined group, and all copies if it was quarantined more than once. */
    void discard(UUID groupId) throws IOException {
        if (!Files.isDirectory(quarantineDirectory)) {
            return;
        }
        try (DirectoryStream<Path> copies = Files.newDirectoryStream(quarantineDirectory, groupId + "*")) {
            for (Path group : copies) {
                FileTree.delete(group);
            }
        }
        disk.syncDirectory(quarantineDirectory);
    }

    private ChecksummedFile reasonIn(Path group) {
        return new ChecksummedFile(disk, group.resolve(REASON), MAGIC, VERSION);
    }

    private Optional<String> readReason(Path group) throws IOException {
        if (!Files.isDirectory(group)) {
            return Optional.empty();
        }
        try {
            return reasonIn(group).read().map(content -> UTF_8.decode(content).toString());
        } catch (CorruptLogException e) {
            return Optional.of("quarantined; the reason cannot be read: " + e.getMessage());
        }
    }

    /** Parses a directory's name as a group id. Returns empty if it is not a directory or not named after a group. */
    static Optional<UUID> groupId(Path directory) {
        try {
            return Files.isDirectory(directory)
                    ? Optional.of(UUID.fromString(directory.getFileName().toString()))
                    : Optional.empty();
        } catch (IllegalArgumentException notOurs) {
            return Optional.empty();
        }
    }
}
