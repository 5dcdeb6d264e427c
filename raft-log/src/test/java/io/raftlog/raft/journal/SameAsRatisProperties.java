package io.raftlog.raft.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.raft.workaround.LogOwner;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Makes the same random calls on Ratis' own log and on {@link JournaledRaftLog}, and compares all answers. */
@Slow("writes and reopens two Raft logs on disk in each try")
class SameAsRatisProperties {
    private static final RaftGroupMemberId MEMBER =
            RaftGroupMemberId.valueOf(RaftPeerId.valueOf("n1"), RaftGroupId.valueOf(new UUID(35, 1)));
    private static final Path DIRECTORY = Path.of("/raft");
    private static final Path JOURNALS = Path.of("/journal");
    private static final int CALLS = 150;
    private static final int KINDS = 14;
    private static final int APPEND = 5;

    private final RaftProperties properties = new RaftProperties();

    SameAsRatisProperties() {
        RaftServerConfigKeys.Log.StateMachineData.setCachingEnabled(properties, true);
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("4KB"));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("4KB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("8KB"));
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    }

    /** Ratis' log takes a second to close, so there are few tries with many calls. */
    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    void bothLogsGiveTheSameAnswers(@ForAll long seed) throws Exception {
        Path folder = Files.createTempDirectory("ratis-log");
        SimulatedDisk disk = diskWithEmptyLog();
        var expected = new Machine();
        var actual = new Machine();
        var tasks = new ArrayDeque<Runnable>();
        var random = new Random(seed);
        long term = 1;
        try {
            for (var start : List.of(RaftStorage.StartupOption.FORMAT, RaftStorage.StartupOption.RECOVER)) {
                ReplicaLog saved = replicaLog(disk, actual, tasks);
                try (RaftLog ratis = ratisLog(folder, start, expected);
                        RaftLog ours = journaledLog(saved, actual)) {
                    requireSameAnswers(ours, ratis, "after " + start);
                    for (int i = 0; i < CALLS; i++) {
                        term += random.nextInt(4) == 0 ? 1 : 0;
                        // The last call appends, because that makes a truncation durable.
                        int kind = i == CALLS - 1 ? APPEND : random.nextInt(KINDS);
                        long callSeed = random.nextLong();
                        call(kind, ratis, expected, term, new Random(callSeed)).join();
                        CompletableFuture<?> result = call(kind, ours, actual, term, new Random(callSeed));
                        while (!tasks.isEmpty()) {
                            tasks.remove().run();
                        }

                        assertThat(result).isCompleted();
                        requireSameAnswers(ours, ratis, "after " + start + " and call " + i + " of kind " + kind);
                        assertThat(actual.calls).isEqualTo(expected.calls);
                    }
                }
                saved.close();
                new JournalRecovery(disk, JOURNALS).finish();
            }
        } finally {
            FileUtils.deleteFully(folder);
        }
    }

    /** Ratis purges whole segments only, so it may still have entries before our first one. */
    private static void requireSameAnswers(RaftLog ours, RaftLog ratis, String when) throws Exception {
        long start = ours.getStartIndex();
        assertThat(start).as(when).isBetween(ratis.getStartIndex(), ours.getSnapshotIndex() + 1);
        assertThat(answersOf(ours, start)).as(when).isEqualTo(answersOf(ratis, start));
    }

    /** Ratis' own log would acknowledge the entry at once. */
    @Example
    void aRepeatedAppendWaitsUntilTheFirstOneIsDurable() throws IOException {
        var tasks = new ArrayDeque<Runnable>();
        var machine = new Machine();
        try (RaftLog log = journaledLog(replicaLog(diskWithEmptyLog(), machine, tasks), machine)) {
            assertThat(log.append(List.of(entry(1, 0, 0)))).hasSize(1);

            List<CompletableFuture<Long>> repeated = log.append(List.of(entry(1, 0, 0)));

            assertThat(repeated).isNotEmpty().noneMatch(CompletableFuture::isDone);
            tasks.remove().run();
            assertThat(repeated).allMatch(CompletableFuture::isDone);
        }
    }

    private static CompletableFuture<?> call(int kind, RaftLog log, Machine machine, long term, Random random)
            throws IOException {
        long uncommitted = log.getLastCommittedIndex() + 1;
        long next = log.getNextIndex();
        return switch (kind) {
            case 0, 1 -> {
                long index = uncommitted + random.nextInt(4);
                yield CompletableFuture.completedFuture(log.updateCommitIndex(index, term, random.nextBoolean()));
            }
            case 2 ->
                uncommitted < next
                        ? log.truncate(random.nextLong(uncommitted, next))
                        : CompletableFuture.completedFuture(null);
            case 3 -> {
                machine.snapshotIndex = next + random.nextInt(3);
                machine.purgedIndex = machine.snapshotIndex;
                yield log.onSnapshotInstalled(machine.snapshotIndex);
            }
            case 4, APPEND -> log.appendEntry(entry(term, next, random));
            case 6, 7 -> {
                // The last committed entry stays, as in RaftLogPurge.
                long index = uncommitted - 2 - random.nextInt(3);
                // Only a purge with work to do reads the snapshot index, and Ratis' inexact purge leaves work.
                if (index > machine.purgedIndex) {
                    machine.snapshotIndex = Math.max(machine.snapshotIndex, uncommitted - 1);
                    machine.purgedIndex = index;
                }
                yield log.purge(index);
            }
            default -> {
                // A leader's request repeats some entries, and continues with entries of its own term.
                var entries = new ArrayList<LogEntryProto>();
                long index = random.nextLong(uncommitted, next + 1);
                for (long own = random.nextLong(index, next + 1); index < own; index++) {
                    entries.add(Objects.requireNonNull(log.get(index)));
                }
                for (int i = random.nextInt(4); i >= 0; i--) {
                    entries.add(entry(term, index++, random));
                }
                yield CompletableFuture.allOf(log.append(entries).toArray(CompletableFuture[]::new));
            }
        };
    }

    private static List<Object> answersOf(RaftLog log, long from) throws Exception {
        var answers = new ArrayList<Object>(Arrays.asList(
                log.getNextIndex(),
                log.getFlushIndex(),
                log.getLastCommittedIndex(),
                log.getSnapshotIndex(),
                log.getLastEntryTermIndex()));
        for (long index = Math.max(0, from); index <= log.getNextIndex(); index++) {
            answers.addAll(Arrays.asList(log.get(index), log.getTermIndex(index)));
            if (log.get(index) != null) {
                RaftLog.EntryWithData entry = log.getEntryWithData(index);
                answers.addAll(List.of(entry.getSerializedSize(), entry.getEntry(TimeDuration.ONE_MINUTE)));
                answers.add(List.of(log.getEntries(index, index + 3)));
            }
        }
        return answers;
    }

    private static LogEntryProto entry(long term, long index, Random random) {
        LogEntryProto entry = entry(term, index, random.nextInt(3));
        return random.nextInt(5) > 0
                ? entry
                : entry.toBuilder()
                        .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
                        .build();
    }

    private static LogEntryProto entry(long term, long index, int dataBytes) {
        var command = StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFromUtf8(term + "/" + index));
        if (dataBytes > 0) {
            command.setStateMachineEntry(
                    StateMachineEntryProto.newBuilder().setStateMachineData(ByteString.copyFrom(new byte[dataBytes])));
        }
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(command)
                .build();
    }

    private RaftLog ratisLog(Path folder, RaftStorage.StartupOption start, Machine machine) throws IOException {
        RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(folder.toFile())
                .setOption(start)
                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                .build();
        storage.initialize();
        RaftLog log = SegmentedRaftLog.newBuilder()
                .setMemberId(MEMBER)
                .setStorage(storage)
                .setStateMachine(machine)
                .setSnapshotIndexSupplier(() -> machine.snapshotIndex)
                .setProperties(properties)
                .build();
        log.open(machine.snapshotIndex, entry -> {});
        return log;
    }

    private static SimulatedDisk diskWithEmptyLog() throws IOException {
        var disk = new SimulatedDisk();
        disk.createDirectories(DIRECTORY);
        SavedLog.empty().write(disk, DIRECTORY);
        return disk;
    }

    private static ReplicaLog replicaLog(SimulatedDisk disk, Machine machine, ArrayDeque<Runnable> tasks)
            throws IOException {
        var journal = new Journal(
                disk,
                JOURNALS.resolve("test"),
                1_000,
                new Journal.Threads(tasks::add, tasks::add, tasks::add),
                (reason, cause) -> machine.calls.add(reason + ": " + cause));
        return ReplicaLog.open(disk, DIRECTORY, journal, machine);
    }

    private RaftLog journaledLog(ReplicaLog saved, Machine machine) throws IOException {
        RaftLog log = new JournaledRaftLog(MEMBER, properties, () -> machine.snapshotIndex, saved, machine, machine);
        log.open(machine.snapshotIndex, entry -> {});
        return log;
    }

    /** Records what a log asks of its state machine. */
    private static final class Machine extends BaseStateMachine
            implements JournaledRaftLog.Replica, EntryData, LogOwner {
        final List<String> calls = new ArrayList<>();
        long snapshotIndex = RaftLog.INVALID_LOG_INDEX;
        long purgedIndex = RaftLog.INVALID_LOG_INDEX;

        @Override
        public CompletableFuture<?> write(LogEntryProto entry, TransactionContext context) {
            calls.add("write " + entry.getTerm() + "/" + entry.getIndex());
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Void> truncate(long index) {
            calls.add("truncate " + index);
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<ByteString> read(LogEntryProto entry, TransactionContext context) {
            return CompletableFuture.completedFuture(ByteString.copyFromUtf8("data " + entry.getIndex()));
        }

        @Override
        public Vote vote() {
            return Vote.NONE;
        }

        @Override
        public void saveVote(Vote vote) {}

        @Override
        public void appended() {}

        @Override
        public void logFailed(Exception cause) {
            calls.add(cause.toString());
        }

        @Override
        public void writeData(long index) {}

        @Override
        public void forceData() {}

        @Override
        public void flushed() {}

        @Override
        public void truncated(LogEntryProto entry) {}

        @Override
        public void configure(LogEntryProto entry) {}
    }
}
