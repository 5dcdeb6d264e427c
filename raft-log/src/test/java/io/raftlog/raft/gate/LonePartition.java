package io.raftlog.raft.gate;

import static io.raftlog.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import io.raftlog.log.BatchSource;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.LogInspection;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.FetchResult;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.ReplicaRepair;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A partition with one replica, on a real Raft server in this JVM. Its directory can be copied as a crash would leave
 * it.
 */
final class LonePartition implements AutoCloseable {
    static final PartitionId ID = new PartitionId(PartitionId.toTopicId(new UUID(5, 5L << 32)), 0);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final PartitionReplica.Settings SETTINGS = new PartitionReplica.Settings(4 << 10, 1024);

    /** Periodic checkpoints are off, because the tests depend on where the last checkpoint is. */
    private static final RaftLogPolicy NO_PERIODIC_CHECKPOINTS =
            new RaftLogPolicy(1 << 20, Duration.ofDays(1_000), 4 << 20);

    private final Path directory;
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private @Nullable RaftHost host;
    private @Nullable PartitionReplica replica;

    LonePartition(Path directory) {
        this.directory = directory;
    }

    static Path raftLog(Path directory) {
        return directory.resolve("raft").resolve(ID.asUuid().toString());
    }

    static Path files(Path directory) {
        return directory.resolve("partition");
    }

    /** Starts the Raft server. Returns the quarantine reason, or empty if the replica was opened. */
    Optional<String> start(ReplicaHistory history) throws IOException {
        FailStop failStop = (reason, cause) -> {
            throw new AssertionError(reason, cause);
        };
        var address = LoopbackMembers.alone().address();
        var config = HostConfigs.of(
                1, directory.resolve("raft"), address, Duration.ofMillis(100), failStop, NO_PERIODIC_CHECKPOINTS);
        var started = RaftHost.start(config, group -> open().machine());
        host = started;
        try {
            started.addGroup(ID.asUuid(), List.of(new RaftMember(1, address)), history);
            assertThat(started.quarantined()).isEmpty();
            return Optional.empty();
        } catch (GroupQuarantinedException e) {
            assertThat(started.groups()).isEmpty();
            assertThat(started.quarantined()).containsEntry(ID.asUuid(), e.reason());
            return Optional.of(e.reason());
        }
    }

    /**
     * Takes the group over, as a recovery from a lost majority does, and returns the term in which this replica then
     * leads.
     */
    long takeOver(long term) throws IOException {
        RaftHost running = Objects.requireNonNull(host);
        RaftMember self = LoopbackMembers.alone();
        running.recovery().takeOver(ID.asUuid(), self, term, List.of());
        running.addGroup(ID.asUuid(), List.of(self), ReplicaHistory.HELD_ENTRIES);
        return writable().leadingEpoch();
    }

    private PartitionReplica open() {
        try {
            var opened = PartitionReplica.open(ID, files(directory), SETTINGS, executor);
            replica = opened;
            return opened;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private PartitionReplica writable() {
        PartitionReplica opened = Objects.requireNonNull(replica);
        await().until(() -> opened.status().orElseThrow().writable());
        return opened;
    }

    void append(String value) throws Exception {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        builder.tryAppend(1_000, null, UTF_8.encode(value), List.of());
        AppendResult result =
                writable().append(builder.build(-1, (short) -1, -1)).get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
    }

    /** Appends batches of one record each as one entry, to a segment that has room for all. */
    void appendTogether(int batches, int valueBytes) throws Exception {
        PartitionReplica leader = writable();
        leader.maintainer()
                .setPolicy(new LogPolicy(Integer.MAX_VALUE, Long.MAX_VALUE, Optional.empty(), Optional.empty()));
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        builder.tryAppend(1_000, null, UTF_8.encode("x".repeat(valueBytes)), List.of());
        ByteBuffer batch = builder.build(-1, (short) -1, -1);
        for (var appended :
                leader.append(Stream.generate(batch::duplicate).limit(batches).toList(), "")) {
            assertThat(appended.get(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isInstanceOf(AppendResult.Appended.class);
        }
    }

    long endOffset() {
        return writable().status().orElseThrow().highWatermark();
    }

    /** Scrubs and repairs the replica from the logs in these directories, and returns the offsets that stay missing. */
    RangeSet<Long> repairFrom(List<Path> directories) throws IOException {
        ReplicaRepair repair = writable().repair();
        for (long offset = 0; offset != LogInspection.END; ) {
            offset = repair.scrub(offset, bytes -> true);
        }
        repair.inspect();
        List<BatchSource> sources = directories.stream()
                .<BatchSource>map(
                        source -> (from, to) -> List.of(IntactBatches.read(new LocalDisk(), source, from, to)))
                .toList();
        return repair.attempt(sources, ImmutableRangeSet.of(), List.of())
                .orElseThrow()
                .missing();
    }

    /** Reads the values of all records from this replica. */
    List<String> readAll() {
        var values = new ArrayList<String>();
        for (RecordBatch batch : batches()) {
            for (Record record : batch.records(1 << 20)) {
                values.add(UTF_8.decode(Objects.requireNonNull(record.value())).toString());
            }
        }
        return values;
    }

    /** Whether a reader that checks CRCs, as the client does, finds damage. */
    boolean findsDamage() {
        try {
            batches();
            return false;
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof CorruptLogException) {
                return true;
            }
            throw e;
        }
    }

    private List<RecordBatch> batches() {
        var all = new ArrayList<RecordBatch>();
        long next = 0;
        PartitionReplica leader = writable();
        while (next < leader.status().orElseThrow().highWatermark()) {
            try (StoredBatches found = ((FetchResult.Fetched) leader.fetch(next, 1 << 20)).batches()) {
                for (RecordBatch batch : RecordBatches.in(found.read())) {
                    all.add(batch);
                    next = batch.nextOffset();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return all;
    }

    /** Waits until the durable mark has the last entry of the Raft log. */
    void awaitMark() {
        await().until(() -> Marks.indexIn(files(directory))
                == Objects.requireNonNull(host)
                        .position(ID.asUuid())
                        .orElseThrow()
                        .last()
                        .index());
    }

    /** Copies a live replica's directory, which gives the state that a killed process would leave. */
    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }

    void stop() throws IOException {
        if (host != null) {
            host.close();
            host = null;
        }
    }

    @Override
    public void close() throws IOException {
        stop();
        executor.shutdown();
    }
}
