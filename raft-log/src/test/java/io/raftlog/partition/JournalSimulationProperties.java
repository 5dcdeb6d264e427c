package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.FileTree;
import io.raftlog.format.Format;
import io.raftlog.log.Scrubs;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.raft.Checkpoint;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.DurableMark;
import io.raftlog.raft.gate.Marks;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.journal.EntryData;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.journal.JournalRecovery;
import io.raftlog.raft.journal.ReplicaLog;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Runs several partitions on one journal and one simulated disk. The simulation chooses the order of the journal's tasks,
 * truncates, takes checkpoints and purges. It cuts the power or kills the process before any disk operation, during
 * recovery too.
 */
class JournalSimulationProperties {
    private static final int GROUPS = 5;
    private static final int STEPS = 400;
    private static final Path RAFT = Path.of("/raft");
    private static final Path JOURNALS = StartGate.journalsIn(RAFT);
    private static final PartitionReplica.Settings SETTINGS = new PartitionReplica.Settings(2_000, 150);

    /** An entry that a leader has sent. It has no data if it begins a term. */
    private record Entry(@Nullable Entry previous, LogEntryProto proto, ByteString data, long nextOffset) {
        EntryPosition position() {
            return new EntryPosition(proto.getTerm(), proto.getIndex());
        }

        ByteBuffer command() {
            return proto.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
        }
    }

    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void everyFlushedEntrySurvivesAPowerCutWithItsData(@ForAll long seed) throws IOException {
        var node = new Node(new Random(seed));
        node.run();
        node.restart();
    }

    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void afterAnyDamageAReplicaThatOpensHasItsVoteAndEveryFlushedEntry(@ForAll long seed) throws IOException {
        var node = new Node(new Random(seed));
        node.run();
        node.disk.crashOrKill(node.random);

        // The marks keep their unforced writes, as after a kill. A mark that is as old as the other files proves
        // nothing.
        node.damage(node.marks, Map.of());
        node.damage(node.disk, node.older);

        // The gate moves directories, which only a real file system can do.
        Path root = Files.createTempDirectory("damaged-node");
        try {
            copy(node.disk, root);
            copy(node.marks, root);
            try (StartGate gate = StartGate.open(new LocalDisk(), below(root, RAFT), failure -> {})) {
                for (Group group : node.groups) {
                    Statistics.collect(group.opensWithAllItHad(gate, root));
                }
            }
        } finally {
            FileTree.delete(root);
        }
        Statistics.coverage(opened -> opened.check(true).percentage(share -> share > 10));
    }

    private static void copy(SimulatedDisk disk, Path root) throws IOException {
        for (Map.Entry<Path, byte[]> file : disk.files().entrySet()) {
            Path copy = below(root, file.getKey());
            Files.createDirectories(copy.getParent());
            Files.write(copy, file.getValue());
        }
    }

    private static Path below(Path root, Path simulated) {
        return Path.of(root.toString(), simulated.toString());
    }

    private static final class Node {
        final Random random;
        final SimulatedDisk disk = new SimulatedDisk();

        /** The disk of the durable marks. Their writes fill single sectors, and so are never torn. */
        final SimulatedDisk marks = new SimulatedDisk();

        /** The files as they were at an earlier step. */
        Map<Path, byte[]> older = Map.of();

        final List<Group> groups = new ArrayList<>();
        final ArrayDeque<Runnable> writer = new ArrayDeque<>();
        final List<Runnable> pool = new ArrayList<>();
        final int fileBytes;
        Optional<Throwable> halt = Optional.empty();

        Node(Random random) throws IOException {
            this.random = random;
            this.fileBytes = 300 << random.nextInt(7);
            disk.createDirectories(JOURNALS);
            for (int i = 0; i < GROUPS; i++) {
                groups.add(new Group(this, i));
            }
        }

        void run() throws IOException {
            start();
            for (int i = 0; i < STEPS; i++) {
                if (random.nextInt(100) == 0) {
                    older = disk.files();
                }
                try {
                    step(groups.get(random.nextInt(GROUPS)));
                } catch (IOException | RuntimeException e) {
                    halt = Optional.of(e);
                }
                if (halt.isPresent()) {
                    requirePowerCut(halt.get());
                    restart();
                }
            }
        }

        /** Flips a bit in, shortens, zeroes, deletes or rolls back a random set of files. */
        void damage(SimulatedDisk target, Map<Path, byte[]> earlier) throws IOException {
            int oneIn = 2 << random.nextInt(4);
            for (Map.Entry<Path, byte[]> file : target.files().entrySet()) {
                byte[] bytes = file.getValue();
                if (bytes.length == 0 || random.nextInt(oneIn) != 0) {
                    continue;
                }
                int at = random.nextInt(bytes.length);
                switch (random.nextInt(6)) {
                    case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
                    case 1 -> bytes = Arrays.copyOf(bytes, at);
                    case 2 -> bytes = new byte[0];
                    case 3 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + 512), (byte) 0);
                    case 4 -> bytes = earlier.getOrDefault(file.getKey(), bytes);
                    default -> {
                        target.delete(file.getKey());
                        continue;
                    }
                }
                target.place(file.getKey(), bytes);
            }
        }

        private void step(Group group) throws IOException {
            int choice = random.nextInt(100);
            if (choice < 35) {
                group.append();
            } else if (choice < 40) {
                group.beginTerm();
            } else if (choice < 43) {
                group.voteInNextTerm();
            } else if (choice < 60) {
                Optional.ofNullable(writer.poll()).ifPresent(Runnable::run);
            } else if (choice < 80 && !pool.isEmpty()) {
                pool.remove(random.nextInt(pool.size())).run();
            } else if (choice < 90) {
                group.commit();
            } else if (choice < 94) {
                group.checkpoint();
            } else if (choice < 98) {
                group.purge();
            } else {
                disk.crashAfter(random.nextInt(30));
            }
        }

        private static void requirePowerCut(Throwable failure) {
            Throwable root = failure;
            while (root.getCause() != null) {
                root = root.getCause();
            }
            if (!(root instanceof SimulatedDisk.CrashedException)) {
                throw new AssertionError("failed without a power cut", failure);
            }
        }

        void restart() {
            while (true) {
                disk.crashOrKill(random);
                if (random.nextBoolean()) {
                    marks.crash();
                }
                if (random.nextInt(4) == 0) {
                    disk.crashAfter(random.nextInt(60));
                }
                try {
                    start();
                    return;
                } catch (IOException | UncheckedIOException e) {
                    requirePowerCut(e);
                }
            }
        }

        JournalRecovery readJournals() throws IOException {
            var sequences = new HashMap<Long, Long>();
            for (Group group : groups) {
                SavedLog.read(disk, group.directory).ifPresent(saved -> sequences.put(saved.id(), saved.sequence()));
            }
            var recovery = new JournalRecovery(disk, JOURNALS);
            recovery.read(sequences);
            return recovery;
        }

        private void start() throws IOException {
            halt = Optional.empty();
            writer.clear();
            pool.clear();
            JournalRecovery recovery = readJournals();
            for (Group group : groups) {
                group.recover(recovery);
            }
            recovery.finish();
            var journal = new Journal(
                    disk,
                    JOURNALS.resolve("partitions"),
                    fileBytes,
                    new Journal.Threads(writer::add, pool::add, pool::add),
                    (reason, cause) -> halt = Optional.of(cause));
            for (Group group : groups) {
                group.open(journal);
            }
        }
    }

    private static final class Group implements EntryData {
        private final Node node;
        private final PartitionId id;
        private final Path directory;
        /** All entries that were ever appended. */
        private final Map<EntryPosition, Entry> sent = new HashMap<>();
        /** The log from index 0, including purged entries. */
        private final List<Entry> entries = new ArrayList<>();

        private long term = 1;
        private Vote vote = new Vote(1, "");

        /** The number of entries whose append has completed. */
        private int flushed;

        private int committed;
        private int applied;
        private int checkpointed;
        private @Nullable PartitionStateMachine machine;
        private @Nullable ReplicaLog log;
        private @Nullable DurableMark mark;

        Group(Node node, int number) throws IOException {
            this.node = node;
            this.id = new PartitionId(PartitionId.toTopicId(new UUID(3, 3L << 32)), number);
            this.directory = RAFT.resolve(id.asUuid().toString());
            node.disk.createDirectories(directory);
            node.marks.createDirectories(partitionDirectory());
            Marks.open(node.marks, partitionDirectory());
            VoteFile.open(node.disk, directory).save(vote);
            // An id just below a multiple of the writeback step has the segment forced soon after each start.
            new SavedLog(-1 - 200L * number, 0, 0, List.of(), Optional.empty()).write(node.disk, directory);
        }

        private PartitionStateMachine machine() {
            return Objects.requireNonNull(machine);
        }

        private ReplicaLog log() {
            return Objects.requireNonNull(log);
        }

        private DurableMark mark() {
            return Objects.requireNonNull(mark);
        }

        private Path partitionDirectory() {
            return Path.of("/partition-" + id.partition());
        }

        /** Returns whether the gate admits the replica. Fails if it does, although the replica has lost something. */
        boolean opensWithAllItHad(StartGate gate, Path root) throws IOException {
            var disk = new LocalDisk();
            try {
                machine = (PartitionStateMachine)
                        PartitionReplica.open(id, below(root, partitionDirectory()), SETTINGS, Runnable::run)
                                .machine();
            } catch (CorruptLogException noticed) {
                return false;
            }
            try {
                machine().opened(new HeldRaftGroup());
                var restored = new MachineContent(machine().restored().orElse(EntryPosition.NONE), false);
                Optional<DurableMark> admitted =
                        gate.admit(id.asUuid(), machine().files(), restored, ReplicaHistory.HELD_ENTRIES);
                if (admitted.isPresent()) {
                    admitted.get().close();
                    List<Entry> history = historyOf(
                            SavedLog.read(disk, below(root, directory)).orElseThrow());
                    requireFlushedEntries(history);
                    requireDataUnlessScrubFails(
                            history.subList(Math.max(0, (int) restored.last().index()), history.size()));
                    assertThat(VoteFile.read(disk, below(root, directory))
                                    .orElseThrow()
                                    .term())
                            .as("term of the vote")
                            .isGreaterThanOrEqualTo(vote.term());
                }
                return admitted.isPresent();
            } finally {
                machine().closed();
            }
        }

        private SavedLog replay(JournalRecovery recovery) throws IOException {
            machine = (PartitionStateMachine)
                    PartitionReplica.open(id, partitionDirectory(), SETTINGS, Runnable::run, node.disk)
                            .machine();
            Scrubs.assertOpenedIntact(machine().log().inspection());
            machine().opened(new HeldRaftGroup());
            checkpointed = machine().restored().map(at -> (int) at.index() + 1).orElse(0);
            applied = checkpointed;
            return Marks.admit(node.disk, node.marks, directory, recovery, machine());
        }

        private void requireFlushedEntries(List<Entry> history) {
            assertThat(history.stream().map(Entry::position).limit(flushed))
                    .as("flushed entries after the power cut")
                    .containsExactlyElementsOf(
                            entries.stream().map(Entry::position).limit(flushed).toList());
        }

        void recover(JournalRecovery recovery) throws IOException {
            SavedLog found = replay(recovery);
            assertThat(found.startIndex()).as("start of the log").isLessThanOrEqualTo(checkpointed);
            List<Entry> history = historyOf(found);
            requireFlushedEntries(history);

            requireData(history.subList((int) found.startIndex(), history.size()));
            found.write(node.disk, directory);
            entries.clear();
            entries.addAll(history);
            flushed = entries.size();
        }

        /** Returns the history that ends with the log's last entry, and requires the log to be a suffix of it. */
        private List<Entry> historyOf(SavedLog found) {
            var history = new ArrayList<Entry>();
            for (Entry at = sent.get(
                            found.entries().isEmpty() ? machine().restored().orElse(EntryPosition.NONE) : found.last());
                    at != null;
                    at = at.previous()) {
                history.add(0, at);
            }
            assertThat(history.stream().skip(found.startIndex()).map(Entry::proto))
                    .as("entries of one history")
                    .containsExactlyElementsOf(found.entries());
            return history;
        }

        private void requireData(List<Entry> kept) throws IOException {
            for (Entry entry : kept) {
                if (!entry.data().isEmpty()) {
                    assertThat(machine().read(entry.command()))
                            .containsExactly(entry.data().asReadOnlyByteBuffer());
                }
            }
        }

        /** The gate leaves CRCs and flipped epochs to the scrub. A batch of another history must not get that far. */
        private void requireDataUnlessScrubFails(List<Entry> kept) throws IOException {
            if (machine().log().inspection().hasSuspects()) {
                // The gate has found a mismatch in a sealed segment. A replica inspects it once the entries are
                // applied.
                long checkpoint =
                        machine().restored().orElse(EntryPosition.NONE).index();
                kept.stream()
                        .filter(entry -> entry.position().index() > checkpoint
                                && !entry.data().isEmpty())
                        .forEach(entry -> machine().apply(entry.position(), entry.command()));
            }
            if (Scrubs.firstProblem(machine().log()).isPresent()) {
                return;
            }
            for (Entry entry : kept) {
                if (!entry.data().isEmpty()) {
                    ByteBuffer found = machine()
                            .log()
                            .readExactly(entry.nextOffset() - 1, entry.data().size());
                    assertThat(found.position(RecordBatch.PREFIX_BYTES))
                            .as(
                                    "data of %s after a checkpoint of %s",
                                    entry.position(), machine().restored())
                            .isEqualTo(entry.data()
                                    .substring(RecordBatch.PREFIX_BYTES)
                                    .asReadOnlyByteBuffer());
                }
            }
        }

        void open(Journal journal) throws IOException {
            log = ReplicaLog.open(node.disk, directory, journal, this);
            mark = Marks.open(node.marks, partitionDirectory());
            mark().flushed(log().id(), log().flushedSequence());
            log().onFlush(sequence -> mark().flushed(log().id(), sequence));
            // Entries that were lost may be sent again only by another leader.
            beginTerm();
        }

        @Override
        public void writeData(long index) {
            machine().flush(index);
        }

        @Override
        public void forceData() {
            machine().force();
        }

        /** A new leader replaces some uncommitted entries, with or without data of its own. */
        void beginTerm() throws IOException {
            voteInNextTerm();
            int kept = committed + node.random.nextInt(entries.size() - committed + 1);
            if (kept < entries.size()) {
                entries.subList(kept, entries.size()).clear();
                flushed = Math.min(flushed, kept);
                log().truncate(kept);
                machine().truncate(kept);
            }
            if (node.random.nextBoolean()) {
                append();
            } else {
                add(header().build(), ByteString.EMPTY, nextOffset());
            }
        }

        void voteInNextTerm() throws IOException {
            var next = new Vote(++term, "n1");
            VoteFile.open(node.disk, directory).save(next);
            mark().voted(log().id(), next);
            vote = next;
        }

        void append() {
            int bytes = node.random.nextInt(150) == 0 ? Journal.MAX_DATA_BYTES : node.random.nextInt(200);
            var batch = RecordBatch.of(Batches.of(sent.size() + "x".repeat(bytes)));
            ByteBuffer data = ByteBuffer.allocate(batch.sizeInBytes())
                    .put(batch.stampedPrefix(nextOffset(), (int) term))
                    .put(batch.buffer().position(16))
                    .flip();
            var meta = new BatchMeta(batch.sizeInBytes(), 1, batch.crc(), batch.maxTimestamp(), -1, (short) -1, -1);
            ByteBuffer command = PartitionLogCommandCodec.encode(
                    new AppendBatches(term, nextOffset(), List.of(meta)), Format.NEWEST_LEVEL);
            machine().write(new EntryPosition(term, entries.size()), command.duplicate(), List.of(data.duplicate()));
            add(
                    header().setStateMachineLogEntry(
                                    StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(command)))
                            .build(),
                    ByteString.copyFrom(data),
                    nextOffset() + 1);
        }

        private LogEntryProto.Builder header() {
            return LogEntryProto.newBuilder().setTerm(term).setIndex(entries.size());
        }

        private long nextOffset() {
            return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).nextOffset();
        }

        @SuppressWarnings("FutureReturnValueIgnored") // A failed append also halts the node.
        private void add(LogEntryProto proto, ByteString data, long nextOffset) {
            var entry = new Entry(entries.isEmpty() ? null : entries.get(entries.size() - 1), proto, data, nextOffset);
            sent.put(entry.position(), entry);
            entries.add(entry);
            log().append(proto, data).thenAccept(index -> {
                if (index < entries.size()
                        && entries.get(index.intValue()).position().equals(entry.position())) {
                    flushed = Math.max(flushed, index.intValue() + 1);
                }
            });
        }

        void commit() {
            assertThat(log().flushIndex()).as("flush index").isEqualTo(flushed - 1L);
            committed += node.random.nextInt(flushed - committed + 1);
            for (; applied < committed; applied++) {
                Entry entry = entries.get(applied);
                mark().advance(entry.position());
                if (entry.data().isEmpty()) {
                    machine().passed(entry.position());
                } else {
                    machine().apply(entry.position(), entry.command());
                }
            }
        }

        void checkpoint() throws IOException {
            Optional<Checkpoint> checkpoint = machine().checkpoint();
            if (checkpoint.isPresent()) {
                checkpoint.get().write();
                checkpointed = applied;
            }
        }

        void purge() throws IOException {
            Marks.force(mark());
            // The last committed entry stays, so that the log is never empty.
            log().purge(node.random.nextInt(checkpointed + 1) - 2L);
        }
    }
}
