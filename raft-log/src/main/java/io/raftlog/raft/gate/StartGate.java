package io.raftlog.raft.gate;

import io.raftlog.common.FileTree;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.raft.EntryCheck;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.CleanShutdown.GroupState;
import io.raftlog.raft.gate.GateVerdict.OpenAfterRepair;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteBackup;
import io.raftlog.raft.workaround.VoteBackupContent;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks each Raft log before Ratis opens it, because Ratis would accept a log that has lost entries. The gate repairs
 * torn writes and quarantines replicas that have lost entries.
 *
 * <p>Confined to one thread at a time, except {@link #quarantined}.
 */
public final class StartGate implements AutoCloseable {
    /** The maximum size of a Raft log entry. Ratis is configured with the same limit. */
    public static final int MAX_ENTRY_BYTES = 2 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(StartGate.class);
    /** The number of trailing segments that may contain unsynced writes: the newest segment and its predecessor. */
    private static final int UNFORCED_SEGMENTS = 2;

    private static final String DELETED_SUFFIX = ".deleted";

    private final Disk disk;
    private final Path raftDirectory;
    private final QuarantinedGroups quarantineDirectory;
    private final CleanShutdown cleanShutdown;
    private final Map<UUID, GroupState> cleanlyStopped;
    private final DurableMarkWriter marks;
    private final Map<UUID, String> quarantined;

    /**
     * The result of a check.
     *
     * @param onDisk whether the whole Raft log is known to be on disk
     */
    private record Inspection(RaftLogScan scan, DurableMarkContent mark, boolean onDisk, GateVerdict verdict) {}

    private StartGate(Disk disk, Path raftDirectory, Consumer<IOException> markFailed) throws IOException {
        this.disk = disk;
        this.raftDirectory = raftDirectory;
        this.quarantineDirectory = new QuarantinedGroups(disk, raftDirectory);
        this.quarantined = new ConcurrentHashMap<>(quarantineDirectory.all());
        this.cleanShutdown = new CleanShutdown(disk, raftDirectory);
        this.cleanlyStopped = cleanShutdown.readAndDelete();
        this.marks = new DurableMarkWriter(markFailed);
    }

    /**
     * @param raftDirectory the directory with the Raft logs of all groups, one subdirectory each
     * @param markFailed called when a durable mark cannot be written
     */
    public static StartGate open(Disk disk, Path raftDirectory, Consumer<IOException> markFailed) throws IOException {
        disk.createDirectories(raftDirectory);
        try (DirectoryStream<Path> interrupted = Files.newDirectoryStream(raftDirectory, "*" + DELETED_SUFFIX)) {
            for (Path log : interrupted) {
                FileTree.delete(log);
            }
        }
        return new StartGate(disk, raftDirectory, markFailed);
    }

    /** Returns the groups that have a Raft log on this node, excluding quarantined groups. */
    public Set<UUID> present() throws IOException {
        var groups = new HashSet<UUID>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(raftDirectory)) {
            for (Path directory : all) {
                QuarantinedGroups.groupId(directory).ifPresent(groups::add);
            }
        }
        return groups;
    }

    /** The quarantined groups, with the reason. */
    public Map<UUID, String> quarantined() {
        return Map.copyOf(quarantined);
    }

    /**
     * Checks a group before it is opened; repairs or quarantines its Raft log.
     *
     * @param restored the state that the state machine has restored from its own files
     * @param files the state machine's files. If there are none, the durable mark is stored in the Raft log's
     *     directory. The mark then cannot reveal the loss of that whole directory, because it is lost too
     * @return the mark that the opened group must advance and close; empty if the group must not be opened
     */
    public Optional<DurableMark> admit(
            UUID groupId, Optional<ReplicaFiles> files, MachineContent restored, ReplicaHistory history)
            throws IOException {
        Optional<String> decided = quarantineDirectory.decided(groupId);
        if (decided.isPresent()) {
            quarantine(groupId, decided.get());
        }
        if (quarantined.containsKey(groupId)) {
            return Optional.empty();
        }
        Path markDirectory = files.map(ReplicaFiles::directory).orElse(log(groupId));
        disk.createDirectories(markDirectory);
        Inspection inspection = inspect(groupId, markDirectory, files, restored, history);
        if (inspection.verdict() instanceof Quarantine quarantine) {
            quarantine(groupId, quarantine.reason());
            return Optional.empty();
        }
        if (inspection.verdict() instanceof OpenAfterRepair cut) {
            LOG.warn("Raft group {}: {}", groupId, cut.what());
            for (RepairStep step : cut.steps()) {
                step.apply(disk);
            }
        }
        if (!inspection.onDisk()) {
            force(inspection.scan());
        }
        logOpening(groupId, inspection);
        cleanlyStopped.remove(groupId);
        disk.createDirectories(log(groupId));
        // Create the vote backup before Ratis can modify the vote and membership files.
        VoteBackup.open(disk, log(groupId));
        DurableMark mark = DurableMark.open(disk, markDirectory);
        marks.register(mark);
        return Optional.of(mark);
    }

    private Inspection inspect(
            UUID groupId,
            Path markDirectory,
            Optional<ReplicaFiles> files,
            MachineContent restored,
            ReplicaHistory history)
            throws IOException {
        DurableMarkContent mark = DurableMark.read(markDirectory);
        RaftLogScan scan = RaftLogScanner.scan(
                log(groupId),
                restored.last(),
                files.map(own -> check(own, restored.last(), mark)).orElse(EntryCheck.NOTHING));
        Optional<GroupState> stopped = Optional.ofNullable(cleanlyStopped.get(groupId));
        VoteBackupContent votes = Files.isDirectory(log(groupId))
                ? VoteBackup.read(disk, log(groupId))
                : new VoteBackupContent.Unreadable(log(groupId) + " is missing");
        var lowerBounds = new LogLowerBounds(mark, restored, stopped, votes, history);
        boolean onDisk =
                stopped.filter(state -> state.last().equals(scan.last())).isPresent();
        return new Inspection(scan, mark, onDisk, GateDecision.decide(scan, lowerBounds));
    }

    /**
     * Returns the check for entries after the checkpoint. Up to the durable mark the data is committed and immutable,
     * so only its presence is checked. After the mark, a crash may have left the data of overwritten entries, so CRCs
     * are checked too.
     */
    private static EntryCheck check(ReplicaFiles files, EntryPosition checkpoint, DurableMarkContent mark) {
        long committed = mark instanceof DurableMarkContent.At at ? at.entry().index() : Long.MAX_VALUE;
        return (entry, command) -> {
            if (entry.index() <= checkpoint.index()) {
                return Optional.empty();
            }
            return files.problemWith(
                    entry,
                    command,
                    entry.index() <= committed ? ReplicaFiles.Depth.EXTENT : ReplicaFiles.Depth.CONTENT);
        };
    }

    /**
     * Forces the newest segments to disk. Ratis assumes that everything in the files is flushed, but after a process
     * was killed the last writes may only be in the page cache.
     */
    private void force(RaftLogScan scan) throws IOException {
        if (!Files.isDirectory(scan.directory())) {
            return;
        }
        List<SegmentScan> segments = scan.segments();
        for (SegmentScan segment :
                segments.subList(Math.max(0, segments.size() - UNFORCED_SEGMENTS), segments.size())) {
            // The file no longer exists if the repair deleted it, or forced and renamed it.
            if (Files.exists(segment.file())) {
                try (DiskFile file = disk.open(segment.file())) {
                    file.force();
                }
            }
        }
        disk.syncDirectory(scan.directory());
    }

    private static void logOpening(UUID groupId, Inspection inspection) {
        if (!inspection.scan().blank() && !(inspection.mark() instanceof DurableMarkContent.At)) {
            LOG.info(
                    "Raft group {} has no readable durable mark; its Raft log is intact and opens with {}",
                    groupId,
                    inspection.scan().last());
        }
        LOG.debug("Raft group {} opens with {}; {}", groupId, inspection.scan().last(), inspection.mark());
    }

    /**
     * Appends entries to the Raft log of a group that has passed this gate but is not open in Ratis; see
     * {@link ForcedEntries}.
     *
     * @param checkpoint the last entry of the state machine's checkpoint
     */
    public void append(UUID groupId, EntryPosition checkpoint, long term, List<LogEntryProto> entries)
            throws IOException {
        RaftLogScan scan = RaftLogScanner.scan(log(groupId), checkpoint, EntryCheck.NOTHING);
        for (RepairStep step : ForcedEntries.plan(disk, scan, checkpoint, term, entries)) {
            step.apply(disk);
        }
        VoteBackup.open(disk, log(groupId));
    }

    /** Durably creates an empty Raft log whose replica begins in the given term, without a vote. */
    public void create(UUID groupId, long term) throws IOException {
        if (Files.exists(log(groupId))) {
            throw new IOException("group " + groupId + " already has a Raft log");
        }
        Path vote = VoteFiles.vote(VoteFiles.current(log(groupId)));
        new RepairStep.Replace(vote, new Vote(term, "").raftMeta()).apply(disk);
        cleanlyStopped.remove(groupId);
        VoteBackup.open(disk, log(groupId));
    }

    /** Moves a group's Raft log to quarantine, durably, so that it is not opened. */
    public void quarantine(UUID groupId, String reason) throws IOException {
        LOG.error("Raft group {} is quarantined: {}", groupId, reason);
        quarantineDirectory.add(groupId, reason);
        cleanlyStopped.remove(groupId);
        quarantined.put(groupId, reason);
    }

    /**
     * Deletes the Raft log of a group that is not open, if there is one. The directory is renamed first, because a
     * partly deleted directory would look like a replica that has lost entries.
     */
    public void discard(UUID groupId) throws IOException {
        Path deleted = raftDirectory.resolve(groupId + DELETED_SUFFIX);
        if (Files.exists(log(groupId))) {
            FileTree.delete(deleted);
            disk.rename(log(groupId), deleted);
            disk.syncDirectory(raftDirectory);
        }
        FileTree.delete(deleted);
        if (quarantined.containsKey(groupId)) {
            quarantineDirectory.discard(groupId);
            quarantined.remove(groupId);
        }
    }

    /**
     * Writes the clean-shutdown file. Must be called only after all Raft logs were closed cleanly.
     *
     * @param lastOnDisk for each group that was open, the index of the last entry that is on disk with its data. The
     *     Raft log's files may have later entries without data, which arrived while the group closed and were not
     *     acknowledged
     */
    public void stopped(Map<UUID, Long> lastOnDisk) throws IOException {
        var states = new HashMap<UUID, GroupState>();
        for (Map.Entry<UUID, Long> group : lastOnDisk.entrySet()) {
            Path log = log(group.getKey());
            Path current = VoteFiles.current(log);
            if (Files.isDirectory(current)) {
                disk.syncDirectory(current);
                states.put(
                        group.getKey(),
                        new GroupState(
                                RaftLogScanner.lastEntry(log, group.getValue()),
                                VoteFiles.read(current).crc()));
            }
        }
        cleanShutdown.write(states);
    }

    private Path log(UUID groupId) {
        return raftDirectory.resolve(groupId.toString());
    }

    @Override
    public void close() {
        marks.close();
    }
}
