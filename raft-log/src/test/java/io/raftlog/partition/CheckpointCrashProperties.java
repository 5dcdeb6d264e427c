package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.Scrubs;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.log.remote.Bucket;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.AdvanceLogStart;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/**
 * Tests a replica on a disk that loses unforced changes in a crash, which may happen between any two operations. The
 * model of the Raft log has only what Ratis guarantees: an entry is present from the time its data is flushed until it
 * is purged.
 */
class CheckpointCrashProperties {
    private static final Path DIRECTORY = Path.of("/partition");
    private static final LogSettings SETTINGS = new LogSettings(300, 150);
    private static final long TERM = 3;

    private record Entry(PartitionLogCommand command, List<ByteBuffer> data) {
        ByteBuffer header() {
            return PartitionLogCommandCodec.encode(command, Format.NEWEST_LEVEL);
        }
    }

    @Property(tries = 500)
    void aCrashAtAnyPointLosesNoAppliedOrReplicatedEntry(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 150) int operations, @ForAll boolean unforcedIsAllLost)
            throws IOException {
        Random random = new Random(seed);
        Replica replica = new Replica(random);
        for (int crash = 0; crash < 3; crash++) {
            replica.disk.crashAfter(random.nextInt(operations) + 1);
            replica.workUntilCrash();
            if (unforcedIsAllLost) {
                replica.disk.crash();
            } else {
                replica.disk.crash(random);
            }
            replica.open();
            replica.assertNothingIsLost();
        }
    }

    private static final class Replica {
        private final Random random;
        private final SimulatedDisk disk = new SimulatedDisk();
        private final PartitionId id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        /** The entries of the Raft log that are not purged, by index. */
        private final NavigableMap<Long, Entry> raftLog = new TreeMap<>();
        /** Every command ever applied. */
        private final List<PartitionLogCommand> history = new ArrayList<>();

        private PartitionLog log;
        private PartitionStateMachine machine;
        private long nextIndex;
        private long appliedIndex = -1;
        /** The last index of the latest checkpoint that is known to be durable. */
        private long durable = -1;

        private int values;

        Replica(Random random) throws IOException {
            this.random = random;
            open();
        }

        /** Opens the files and replays the committed entries, as PartitionReplica and Ratis do at startup. */
        void open() throws IOException {
            OpenFiles files = OpenFiles.open(DIRECTORY, SETTINGS, disk);
            log = files.log();
            Scrubs.assertOpenedIntact(log.inspection());
            machine = new PartitionStateMachine(
                    id,
                    files,
                    new PartitionLeader.Limits(1 << 20, ProducerThrottle.NONE, ProposalRounds.NONE),
                    Runnable::run,
                    null,
                    Bucket.NONE);
            machine.opened(new HeldRaftGroup());
            long restored = machine.restored().map(EntryPosition::index).orElse(-1L);
            assertThat(restored).isBetween(durable, appliedIndex);
            long oldest = raftLog.isEmpty() ? nextIndex : raftLog.firstKey();
            assertThat(oldest)
                    .as("oldest entry, after a checkpoint at %d", restored)
                    .isLessThanOrEqualTo(restored + 1);
            // Replay the recovered entries, which were all committed before the crash.
            long committed = appliedIndex;
            raftLog.subMap(restored + 1, committed + 1)
                    .forEach((index, entry) -> machine.apply(new EntryPosition(TERM, index), entry.header()));
        }

        void workUntilCrash() throws IOException {
            try {
                while (true) {
                    switch (random.nextInt(12)) {
                        case 0 -> checkpoint();
                        case 1 -> purgeAndDelete();
                        case 2 -> enter(new AdvanceLogStart(TERM, end() - random.nextInt(3)), List.of());
                        default -> append();
                    }
                }
            } catch (SimulatedDisk.CrashedException e) {
                // Expected: the disk simulated a power failure.
            } catch (UncheckedIOException e) {
                assertThat(e).hasCauseInstanceOf(SimulatedDisk.CrashedException.class);
            }
        }

        private long end() {
            return machine.highWatermark().offset();
        }

        private void append() {
            RecordBatch batch = RecordBatch.of(Batches.of(7, values, "v" + values));
            ByteBuffer prefix = batch.stampedPrefix(end(), (int) TERM);
            var meta = new BatchMeta(
                    batch.sizeInBytes(), 1, batch.crc(), batch.maxTimestamp(), 7, (short) 0, batch.baseSequence());
            enter(
                    new AppendBatches(TERM, end(), List.of(meta)),
                    List.of(prefix, batch.buffer().position(prefix.remaining())));
            values++;
        }

        /** Writes and flushes the data, and applies the command once its header is on disk too. */
        private void enter(PartitionLogCommand command, List<ByteBuffer> data) {
            var entry = new Entry(command, data);
            long index = nextIndex;
            if (!data.isEmpty()) {
                machine.write(new EntryPosition(TERM, index), entry.header(), data);
                machine.flush(index);
                machine.force();
            }
            raftLog.put(index, entry);
            nextIndex++;
            history.add(command);
            appliedIndex = index;
            machine.apply(new EntryPosition(TERM, index), entry.header());
        }

        private void checkpoint() throws IOException {
            var taken = machine.checkpoint();
            if (taken.isPresent()) {
                taken.get().write();
                durable = Math.max(durable, taken.get().applied().index());
            }
        }

        /**
         * Purges the Raft log and then applies retention, which deletes only whole segments that the Raft log no longer
         * needs.
         */
        private void purgeAndDelete() throws IOException {
            raftLog.headMap(durable, true).clear();
            machine.purged(raftLog.values().stream().map(Entry::header).iterator());
            log.deleteBefore(Math.min(machine.firstReplicatedOffset(), machine.logStartOffset()));
        }

        void assertNothingIsLost() throws IOException {
            var model = AppliedCommands.none();
            for (int i = 0; i < history.size(); i++) {
                model.apply(new EntryPosition(TERM, i), history.get(i));
            }
            assertThat(machine.checkpoint().map(taken -> taken.applied().index()))
                    .isEqualTo(model.position().map(EntryPosition::index));
            assertThat(machine.applied().stateCopy()).isEqualTo(model.stateCopy());
            for (Entry entry : raftLog.values()) {
                if (entry.command() instanceof AppendBatches append) {
                    ByteBuffer read = machine.read(entry.header()).get(0);
                    RecordBatch batch = RecordBatch.of(read);
                    assertThat(batch.baseOffset()).isEqualTo(append.baseOffset());
                    assertThat(batch.crc()).isEqualTo(append.batches().get(0).crc());
                    assertThat(batch.crcMatches()).isTrue();
                }
            }
            assertThat(log.startOffset()).isLessThanOrEqualTo(machine.logStartOffset());
            assertThat(log.endOffset()).isGreaterThanOrEqualTo(end());
        }
    }
}
