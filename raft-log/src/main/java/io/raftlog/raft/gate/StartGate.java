package io.raftlog.raft.gate;

import io.raftlog.common.FileTree;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.JournalRecovery.Recovered;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.raft.workaround.RatisFiles;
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
 * Checks each Raft log before it is opened, because Raft cannot tell a log that has lost entries from a shorter one. The
 * gate replays the journal, drops torn writes, and quarantines replicas that have lost entries.
 *
 * <p>Confined to one thread at a time, except {@link #quarantined}.
 */
public final class StartGate implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StartGate.class);

    private static final String DELETED_SUFFIX = ".deleted";

    private final Disk disk;
    private final Path raftDirectory;
    private final QuarantinedGroups quarantineDirectory;
    private final CleanShutdown cleanShutdown;
    private final Map<UUID, EntryPosition> cleanlyStopped;
    private final DurableMarkWriter marks;
    private final JournalRecovery journal;
    private final Map<UUID, String> quarantined;

    /** Whether the journal still has the records of the last process. */
    private boolean recovering;

    /** True until {@link #finishRecovery}. */
    private boolean starting = true;

    private StartGate(Disk disk, Path raftDirectory, Consumer<IOException> markFailed) throws IOException {
        this.disk = disk;
        this.raftDirectory = raftDirectory;
        this.quarantineDirectory = new QuarantinedGroups(disk, raftDirectory);
        this.quarantined = new ConcurrentHashMap<>(quarantineDirectory.all());
        this.cleanShutdown = new CleanShutdown(disk, raftDirectory);
        this.cleanlyStopped = cleanShutdown.readAndDelete();
        this.journal = new JournalRecovery(disk, journalsIn(raftDirectory));
        this.recovering = !disk.list(journalsIn(raftDirectory)).isEmpty();
        if (recovering) {
            journal.read(savedSequences());
        }
        this.marks = new DurableMarkWriter(markFailed);
    }

    /**
     * @param raftDirectory the directory with the Raft logs of all groups, one subdirectory each
     * @param markFailed called when a durable mark cannot be written
     */
    public static StartGate open(Disk disk, Path raftDirectory, Consumer<IOException> markFailed) throws IOException {
        disk.createDirectories(journalsIn(raftDirectory));
        try (DirectoryStream<Path> interrupted = Files.newDirectoryStream(raftDirectory, "*" + DELETED_SUFFIX)) {
            for (Path log : interrupted) {
                FileTree.delete(log);
            }
        }
        return new StartGate(disk, raftDirectory, markFailed);
    }

    /** The directory of the node's journals. */
    public static Path journalsIn(Path raftDirectory) {
        return raftDirectory.resolve("journal");
    }

    private Map<Long, Long> savedSequences() throws IOException {
        var sequences = new HashMap<Long, Long>();
        for (UUID groupId : present()) {
            try {
                SavedLog.read(disk, log(groupId)).ifPresent(saved -> sequences.put(saved.id(), saved.sequence()));
            } catch (CorruptLogException damaged) {
                // The group is quarantined when it is checked.
            }
        }
        return sequences;
    }

    /** Empties the journals. Every {@link #present} group must have been checked, and none may be open yet. */
    public void finishRecovery() throws IOException {
        journal.finish();
        recovering = false;
        starting = false;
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

    /** Whether the group is one of {@link #present}. */
    public boolean hasLog(UUID groupId) {
        return disk.isDirectory(log(groupId));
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
        boolean wasPresent = starting && hasLog(groupId);
        ReplicaFiles own = files.orElse(() -> log(groupId));
        Path markDirectory = own.directory();
        disk.createDirectories(markDirectory);
        DurableMarkContent marked = DurableMark.read(disk, markDirectory);
        RaftLogScan scan =
                RaftLogScan.of(disk, log(groupId), journal, own, restored.last().index(), committedIn(marked));
        Optional<EntryPosition> stopped = Optional.ofNullable(cleanlyStopped.remove(groupId));
        GateVerdict verdict = GateDecision.decide(scan, new LogLowerBounds(marked, restored, stopped, history));
        if (!(verdict instanceof GateVerdict.Open open)) {
            keepUnreplayed(groupId, scan.recovered(), journalsIn(raftDirectory));
            if (scan.saved().isEmpty()) {
                keepJournal(groupId);
            } else if (scan.saved()
                    .filter(saved -> saved.endIndex() < scan.log().endIndex())
                    .isPresent()) {
                // The journal is about to be emptied, and a recovery from a lost majority may need its entries.
                scan.log().write(disk, log(groupId));
            }
            quarantine(groupId, ((Quarantine) verdict).reason());
            return Optional.empty();
        }
        if (wasPresent && scan.vote().isEmpty() && scan.saved().isEmpty()) {
            // The files were lost, or never written. New ones would let the replica pass for one that has never voted,
            // so it counts as absent, and whoever adds the group decides with what else the node knows.
            deleteLog(groupId);
            return Optional.empty();
        }
        logOpening(groupId, scan, marked, open);
        if (scan.blank()) {
            createFiles(groupId, open.log());
        } else if (!scan.saved().equals(Optional.of(open.log()))) {
            open.log().write(disk, log(groupId));
        } else if (stopped.isEmpty()) {
            // A killed process may have left its last rename in the page cache only.
            disk.syncDirectory(log(groupId));
        }
        RatisFiles.reset(log(groupId));
        DurableMark mark = DurableMark.open(disk, markDirectory);
        marks.register(mark);
        return Optional.of(mark);
    }

    private static long committedIn(DurableMarkContent mark) {
        return mark instanceof DurableMarkContent.At at ? at.entry().index() : Long.MAX_VALUE;
    }

    /**
     * Keeps the journal for a group that is about to be quarantined without a replay. After a power cut it has the only copy of the
     * group's last entries on this node. Does nothing after {@link #finishRecovery}.
     */
    public void keepJournal(UUID groupId) throws IOException {
        if (recovering) {
            quarantineDirectory.keepJournal(groupId);
        }
    }

    /** Whether {@link #keepJournal} was called for a quarantined group. */
    public boolean hasKeptJournal(UUID groupId) {
        return disk.isDirectory(journalsIn(quarantineDirectory.log(groupId)));
    }

    /**
     * Replays the journal that was kept for a quarantined group, as the start would have. Idempotent.
     *
     * @param files see {@link #admit}
     * @param checkpoint the last entry of the state machine's checkpoint
     */
    public void replayKeptJournal(UUID groupId, Optional<ReplicaFiles> files, EntryPosition checkpoint)
            throws IOException {
        Path log = quarantineDirectory.log(groupId);
        ReplicaFiles own = filesOf(groupId, files);
        DurableMarkContent marked = DurableMark.read(disk, own.directory());
        Optional<SavedLog> saved = SalvagedLog.savedIn(disk, log);
        long logId = saved.map(SavedLog::id).orElse(marked instanceof DurableMarkContent.At at ? at.logId() : 0L);
        var kept = new JournalRecovery(disk, journalsIn(log));
        kept.read(Map.of(logId, saved.map(SavedLog::sequence).orElse(0L)));
        SavedLog before = saved.orElseGet(() -> kept.beforeLastRecords(logId));
        Recovered recovered = kept.recover(before, own, checkpoint.index(), committedIn(marked));
        keepUnreplayed(groupId, recovered, journalsIn(log));
        SavedLog replayed = recovered.log();
        if (replayed.sequence() > before.sequence()) {
            replayed.write(disk, log);
        }
    }

    /** Whether a replay has left records of a group behind a damaged one. */
    public boolean hasUnreplayed(UUID groupId) {
        return disk.isDirectory(quarantineDirectory.unreplayed(groupId));
    }

    /** Stores the data of those records in the files of the quarantined group, so that a recovery loses only the damaged ones. Idempotent. */
    public void restoreUnreplayed(UUID groupId, Optional<ReplicaFiles> files, EntryPosition checkpoint)
            throws IOException {
        Optional<SavedLog> saved = SalvagedLog.savedIn(disk, quarantineDirectory.log(groupId));
        if (saved.isPresent() && files.isPresent()) {
            EntryPosition last = saved.get().entries().stream()
                    .map(entry -> new EntryPosition(entry.getTerm(), entry.getIndex()))
                    .filter(entry -> entry.index() > checkpoint.index())
                    .reduce(checkpoint, (earlier, later) -> later);
            var kept = new JournalRecovery(disk, quarantineDirectory.unreplayed(groupId));
            kept.read(Map.of(saved.get().id(), 0L));
            kept.restoreUnreplayed(saved.get().id(), last, files.get());
        }
    }

    /** The records after a damaged one cannot be replayed, but may be the last copies of acknowledged batches. */
    private void keepUnreplayed(UUID groupId, Recovered recovered, Path journals) throws IOException {
        if (!disk.list(journals).isEmpty()
                && recovered.intact() < recovered.log().sequence()) {
            Path kept = quarantineDirectory.keepUnreplayed(groupId, journals);
            LOG.warn(
                    "Raft group {}: some records of its journal cannot be replayed, and are kept in {}", groupId, kept);
        }
    }

    private static void logOpening(UUID groupId, RaftLogScan scan, DurableMarkContent mark, GateVerdict.Open verdict) {
        verdict.repair().ifPresent(repair -> LOG.warn("Raft group {}: {}", groupId, repair));
        if (!scan.blank() && !(mark instanceof DurableMarkContent.At)) {
            LOG.info(
                    "Raft group {} has no readable durable mark; its Raft log is intact and opens with {}",
                    groupId,
                    scan.last());
        }
        LOG.debug("Raft group {} opens with {}; {}", groupId, scan.last(), mark);
    }

    /**
     * Appends entries to the Raft log of a group that has passed this gate but is not open, as if a leader of a later term
     * had sent them. This bypasses consensus, so only a recovery from a lost majority may do it. Does nothing if the log
     * has an entry of that term already, so the call can be repeated after a crash.
     *
     * @param checkpoint the last entry of the state machine's checkpoint
     * @param entries the entries, still without term and index; the last one is a configuration
     */
    public void append(UUID groupId, EntryPosition checkpoint, long term, List<LogEntryProto> entries)
            throws IOException {
        SavedLog saved = SavedLog.read(disk, log(groupId)).orElseThrow();
        if (Math.max(saved.last().term(), checkpoint.term()) < term) {
            VoteFile.open(disk, log(groupId)).save(new Vote(term, ""));
            saved.followedBy(term, entries).write(disk, log(groupId));
        }
    }

    /**
     * Reads what a replica still has that is quarantined or has no Raft log, and removes nothing. Returns empty if that is nothing usable.
     *
     * @param files see {@link #admit}
     * @param checkpoint the last entry of the state machine's checkpoint
     */
    public Optional<QuarantinedCopy> readQuarantined(
            UUID groupId, Optional<ReplicaFiles> files, EntryPosition checkpoint) throws IOException {
        return SalvagedLog.read(disk, quarantineDirectory.log(groupId), filesOf(groupId, files), checkpoint)
                .map(SalvagedLog::copy);
    }

    /** Like {@link #readQuarantined}, for files that belong to no Raft log. May be called by any thread. */
    public Optional<QuarantinedCopy> readWithoutLog(ReplicaFiles files, EntryPosition checkpoint) throws IOException {
        return SalvagedLog.of(disk, SavedLog.empty(), files, checkpoint).map(SalvagedLog::copy);
    }

    /**
     * Like {@link #append}, for a quarantined group, whose quarantine ends. The entries must make this replica the only voter.
     * It stays quarantined until they are durable, so it never votes with what it has forgotten.
     *
     * @return false if {@link #readQuarantined} finds nothing usable
     */
    public boolean reinstate(
            UUID groupId,
            Optional<ReplicaFiles> files,
            EntryPosition checkpoint,
            long term,
            List<LogEntryProto> entries)
            throws IOException {
        Path log = quarantineDirectory.log(groupId);
        ReplicaFiles own = filesOf(groupId, files);
        Optional<SalvagedLog> salvaged = SalvagedLog.read(disk, log, own, checkpoint);
        if (salvaged.isEmpty()) {
            return false;
        }
        own.force();
        own.keepRemainder();
        long lastTerm = salvaged.get().copy().last().term();
        // After a crash the log may have the entries already. Their commands must not be applied twice.
        List<LogEntryProto> missing = lastTerm < term ? entries : entries.subList(entries.size() - 1, entries.size());
        salvaged.get().log().followedBy(Math.max(term, lastTerm), missing).write(disk, log);
        // The vote may be damaged, and the mark names what this replica has lost.
        disk.delete(log.resolve(VoteFile.FILE));
        VoteFile.open(disk, log).save(new Vote(Math.max(term, lastTerm), ""));
        disk.delete(own.directory().resolve(DurableMark.FILE));
        disk.syncDirectory(own.directory());
        // An only voter never truncates, so all salvaged entries count as committed, and the damaged ones pass the
        // gate.
        try (DurableMark mark = DurableMark.open(disk, own.directory())) {
            mark.advance(salvaged.get().copy().last());
            mark.force();
        }
        quarantineDirectory.release(groupId);
        quarantined.remove(groupId);
        LOG.warn(
                "Raft group {} leaves its quarantine, and continues after {}",
                groupId,
                salvaged.get().copy().last());
        return true;
    }

    private ReplicaFiles filesOf(UUID quarantinedGroup, Optional<ReplicaFiles> files) {
        return files.orElse(() -> quarantineDirectory.log(quarantinedGroup));
    }

    /** Durably creates an empty Raft log whose replica begins in the given term, without a vote. */
    public void create(UUID groupId, long term) throws IOException {
        if (Files.exists(log(groupId))) {
            throw new IOException("group " + groupId + " already has a Raft log");
        }
        createFiles(groupId, SavedLog.empty()).save(new Vote(term, ""));
        cleanlyStopped.remove(groupId);
    }

    /** The vote comes first, because a saved log without a vote means that the vote was lost. */
    private VoteFile createFiles(UUID groupId, SavedLog empty) throws IOException {
        disk.createDirectories(log(groupId));
        VoteFile votes = VoteFile.open(disk, log(groupId));
        empty.write(disk, log(groupId));
        return votes;
    }

    /** Moves a group's Raft log to quarantine, durably, so that it is not opened. */
    public void quarantine(UUID groupId, String reason) throws IOException {
        LOG.error("Raft group {} is quarantined: {}", groupId, reason);
        quarantineDirectory.add(groupId, reason);
        cleanlyStopped.remove(groupId);
        quarantined.put(groupId, reason);
    }

    /** Deletes the Raft log of a group that is not open, if there is one, and also a quarantined one. */
    public void discard(UUID groupId) throws IOException {
        deleteLog(groupId);
        quarantineDirectory.discard(groupId);
        quarantined.remove(groupId);
    }

    /** The directory is renamed first, because a partly deleted directory would look like a replica that has lost entries. */
    private void deleteLog(UUID groupId) throws IOException {
        Path deleted = raftDirectory.resolve(groupId + DELETED_SUFFIX);
        if (Files.exists(log(groupId))) {
            FileTree.delete(deleted);
            disk.rename(log(groupId), deleted);
            disk.syncDirectory(raftDirectory);
        }
        FileTree.delete(deleted);
    }

    /** Writes the clean-shutdown file. Must be called only after the Raft logs of these groups were saved and closed. */
    public void stopped(Set<UUID> groups) throws IOException {
        var states = new HashMap<UUID, EntryPosition>();
        for (UUID groupId : groups) {
            if (Files.isDirectory(log(groupId))) {
                SavedLog.read(disk, log(groupId)).ifPresent(saved -> states.put(groupId, saved.last()));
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
