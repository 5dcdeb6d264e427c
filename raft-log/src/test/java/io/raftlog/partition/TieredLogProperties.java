package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.io.ByteSource;
import io.raftlog.common.FileTree;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.BatchSource;
import io.raftlog.log.BatchSpan;
import io.raftlog.log.CommittedBatches;
import io.raftlog.log.IntactBatches;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.compaction.AbortedRecords;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.DamagedObjectException;
import io.raftlog.log.remote.DownloadPendingException;
import io.raftlog.log.remote.RemoteCache;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.log.remote.RemoteSegment;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.log.remote.RemoteUpload;
import io.raftlog.log.remote.SegmentCopies;
import io.raftlog.model.PartitionId;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatches;
import io.raftlog.record.TransactionMarker;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongToIntFunction;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A reader cannot tell where a record is. The model is a log that has kept all its segments. */
@Slow("uploads and reads many segments while the store fails")
class TieredLogProperties {
    private static final int PRODUCERS = 3;
    private static final int MAX_TIMESTAMP = 50;
    private static final int LEADER_EPOCH = 1;
    private static final int LEADER_EPOCH_POSITION = 12;

    @Property(tries = 25)
    void everyReadEqualsThatOfALocalLogWhileTheStoreFails(@ForAll long seed) throws Exception {
        var random = new Random(seed);
        Path folder = Files.createTempDirectory("tiered-log");
        var store = new FailingStore(new DirectoryStore(folder), random.nextLong());
        try (PartitionLog model = PartitionLog.open(folder.resolve("model"), new LogSettings(1 << 30, 512));
                PartitionLog log = PartitionLog.open(folder.resolve("log"), new LogSettings(1 << 30, 512));
                var bucket = new Bucket(() -> store, new RemoteCache(0))) {
            List<Long> boundaries = write(random, model, log);
            long end = model.endOffset();
            long start = random.nextInt(4);
            var remote = new RemoteLog(bucket, new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0));
            RemoteSegments segments = RemoteSegments.NONE;
            for (long boundary : boundaries) {
                long from = Math.max(start, segments.endOffset());
                if (boundary > from && random.nextInt(6) == 0) {
                    // The model's segments end elsewhere, as another leader's would.
                    RemoteUpload upload =
                            RemoteUpload.of(random.nextBoolean() ? log : model, from, boundary, end, 0, 0);
                    assertThat(RemoteUpload.of(log, from, boundary, end, 0, 0).segment())
                            .isEqualTo(upload.segment());
                    retry(() -> {
                        remote.upload(upload);
                        return true;
                    });
                    segments = segments.plus(upload.segment(), start);
                }
            }
            store.fails = false;
            log.deleteBefore(segments.endOffset());
            var checkpoint = new PartitionCheckpoint(
                    new EntryPosition(1, 1),
                    end,
                    start,
                    List.of(),
                    new ProducerTable(),
                    StoredQueues.getDefaultInstance(),
                    0,
                    PartitionCheckpoint.NO_COMPACTION_LIMIT,
                    segments);
            assertThat(PartitionCheckpointCodec.decode(PartitionCheckpointCodec.encode(checkpoint))
                            .remote())
                    .isEqualTo(segments);
            var tiered = new TieredLog(
                    OpenFiles.of(log, new CheckpointFile(log.disk(), log.directory()), Optional.of(checkpoint), false),
                    remote);

            for (Isolation isolation : Isolation.values()) {
                long from = start + random.nextInt((int) (end - start));
                int maxBytes = List.of(1, 500, 1 << 20).get(random.nextInt(3));
                assertThat(read(from, end, offset -> tiered.find(offset, end, maxBytes, isolation)))
                        .as("what a consumer sees")
                        .isEqualTo(read(
                                from,
                                end,
                                offset -> isolation == Isolation.READ_COMMITTED
                                        ? model.findCommitted(offset, end, maxBytes)
                                        : new CommittedBatches(model.find(offset, end, maxBytes), List.of())));
            }
            for (long offset : boundaries) {
                if (offset >= start && offset < end) {
                    assertThat(retry(() -> tiered.abortedAt(offset)))
                            .as("a cut must not split these")
                            .containsExactlyInAnyOrderElementsOf(model.abortedIn(offset, offset + 1));
                }
            }
            for (int timestamp = 0; timestamp <= MAX_TIMESTAMP; timestamp++) {
                int wanted = timestamp;
                long from = start + random.nextInt((int) (end - start));
                assertThat(retry(() -> tiered.offsetForTime(wanted, from, end)))
                        .isEqualTo(model.offsetForTime(wanted, from, end));
                assertThat(retry(() -> tiered.offsetOfLargestTimestamp(from, end)))
                        .isEqualTo(model.offsetOfLargestTimestamp(from, end));
            }
        } finally {
            FileTree.delete(folder);
        }
    }

    /** The local log has lost a prefix. One source fails, and another has a history with other leader epochs. */
    @Property(tries = 25)
    void lostObjectsAreWrittenAgainFromAnotherCopyOfTheirBatches(@ForAll long seed) throws Exception {
        var random = new Random(seed);
        Path folder = Files.createTempDirectory("tiered-log");
        var store = new DirectoryStore(folder);
        try (PartitionLog copy = PartitionLog.open(folder.resolve("copy"), new LogSettings(1 << 30, 512));
                PartitionLog log = PartitionLog.open(folder.resolve("log"), new LogSettings(1 << 30, 512));
                var bucket = new Bucket(() -> store, new RemoteCache(0))) {
            List<Long> boundaries = write(random, copy, log);
            var remote = new RemoteLog(bucket, new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0));
            RemoteSegments segments = RemoteSegments.NONE;
            for (long boundary : boundaries) {
                if (random.nextInt(6) == 0) {
                    RemoteUpload upload = RemoteUpload.of(log, segments.endOffset(), boundary, log.endOffset(), 0, 0);
                    remote.upload(upload);
                    segments = segments.plus(upload.segment(), 0);
                }
            }
            log.deleteBefore(random.nextLong(segments.endOffset() + 1));
            for (String key : store.list(remote.prefix()).keySet()) {
                if (random.nextBoolean()) {
                    store.delete(key);
                }
            }
            BatchSource down = (from, to) -> {
                throw new IOException("down");
            };
            BatchSource intact = (from, to) ->
                    List.of(IntactBatches.read(copy.disk(), copy.directory(), from, Math.min(to, log.startOffset())));
            BatchSource diverged = (from, to) -> {
                List<IntactBatches> found = intact.read(from, to);
                ByteBuffer batches = found.getFirst().batches();
                int position = 0;
                for (RecordBatch batch : RecordBatches.in(batches)) {
                    batches.putInt(position + LEADER_EPOCH_POSITION, batch.leaderEpoch() + random.nextInt(2));
                    position += batch.sizeInBytes();
                }
                return found;
            };
            LongToIntFunction epochOf = offset -> LEADER_EPOCH;

            for (RemoteSegment segment : segments.segments().reversed()) {
                assertThat(new SegmentCopies(remote, log, List.of(down), epochOf)
                                .upload(segment, segments)
                                .isPresent())
                        .as("whether the local log is enough")
                        .isEqualTo(segment.baseOffset() >= log.startOffset());
                RemoteUpload upload = new SegmentCopies(remote, log, List.of(down, diverged, intact), epochOf)
                        .upload(segment, segments)
                        .orElseThrow();
                assertThat(upload.segment()).as("the restored segment").isEqualTo(segment);
                remote.upload(upload);

                // Where the leader epochs are unknown, the source may change between the hash and the write.
                var source = new AtomicReference<>(intact);
                RemoteUpload hashed = new SegmentCopies(
                                remote,
                                log,
                                List.of((from, to) ->
                                        Objects.requireNonNull(source.get()).read(from, to)),
                                offset -> RecordBatch.NO_LEADER_EPOCH)
                        .upload(segment, segments)
                        .orElseThrow();
                source.set(diverged);
                Throwable refusal = catchThrowable(() -> remote.upload(hashed));
                assertThatCode(() -> remote.verify(segment, 0, Long.MAX_VALUE))
                        .as("the object is intact after %s", refusal)
                        .doesNotThrowAnyException();
            }
        } finally {
            FileTree.delete(folder);
        }
    }

    /** Writes records, gaps and interleaved transactions to both logs, and returns the offsets at which batches end. */
    private static List<Long> write(Random random, PartitionLog model, PartitionLog log) throws IOException {
        List<Long> boundaries = new ArrayList<>();
        Map<Long, Long> open = new HashMap<>();
        for (int left = 60; left > 0 || !open.isEmpty(); left--) {
            long offset = model.endOffset();
            long producer = random.nextInt(PRODUCERS);
            int kind = left > 0 ? random.nextInt(5) : 0;
            ByteBuffer bytes;
            if (kind == 0 && open.containsKey(producer)) {
                long first = Objects.requireNonNull(open.remove(producer));
                long stable = open.values().stream().min(Long::compare).orElse(offset + 1);
                bytes = new TransactionMarker(random.nextBoolean(), first, stable)
                        .toBatch(producer, (short) 0, random.nextInt(MAX_TIMESTAMP));
            } else if (kind == 1) {
                bytes = EmptyBatch.spanning(offset, offset + 1 + random.nextInt(3), 1);
            } else {
                var builder = new RecordBatchBuilder(CompressionCodec.NONE, 2 << 20);
                for (int records = 1 + random.nextInt(3); records > 0; records--) {
                    builder.tryAppend(
                            random.nextInt(MAX_TIMESTAMP),
                            null,
                            ByteBuffer.allocate(random.nextInt(12) == 0 ? 500_000 : 20),
                            List.of());
                }
                bytes = builder.build(producer, (short) 0, 0, kind > 2);
                if (kind > 2) {
                    open.putIfAbsent(producer, offset);
                }
            }
            RecordBatch batch = RecordBatch.of(bytes.putLong(0, offset).putInt(LEADER_EPOCH_POSITION, LEADER_EPOCH));
            var span = new BatchSpan(
                    offset,
                    batch.nextOffset(),
                    batch.sizeInBytes(),
                    batch.maxTimestamp(),
                    AbortedTransaction.by(batch).orElse(null));
            model.append(List.of(span), List.of(bytes));
            log.append(List.of(span), List.of(bytes));
            boundaries.add(batch.nextOffset());
            if (random.nextInt(5) == 0) {
                log.roll();
            }
        }
        return boundaries;
    }

    private interface Finder {
        CommittedBatches find(long offset) throws IOException;
    }

    /** What a consumer sees: each batch with its CRC, and whether its response has marked it as aborted. */
    private static List<String> read(long from, long end, Finder finder) throws Exception {
        List<String> seen = new ArrayList<>();
        for (long next = from; next < end; ) {
            long offset = next;
            CommittedBatches found = retry(() -> finder.find(offset));
            try (StoredBatches batches = found.batches()) {
                for (RecordBatch batch : RecordBatches.in(batches.read())) {
                    seen.add(batch.baseOffset() + " " + batch.buffer().hashCode() + " "
                            + new AbortedRecords(found.aborted()).contains(batch));
                    next = batch.nextOffset();
                }
            }
            assertThat(next).isGreaterThan(offset);
        }
        return seen;
    }

    private static <T> T retry(Callable<T> action) throws Exception {
        while (true) {
            try {
                return action.call();
            } catch (DownloadPendingException pending) {
                pending.ready().join();
            } catch (InjectedFailure | DamagedObjectException again) {
                // The store has failed, or the read-back has found what it did.
            }
        }
    }

    private static final class InjectedFailure extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** Its writes may fail, lose their response, be dropped in silence, or store a flipped bit. */
    private static final class FailingStore implements ObjectStore {
        private final ObjectStore store;
        private final Random random;
        volatile boolean fails = true;

        FailingStore(ObjectStore store, long seed) {
            this.store = store;
            this.random = new Random(seed);
        }

        @Override
        public void put(String key, ByteSource content) throws IOException {
            byte[] bytes = content.read();
            int fault = fails ? random.nextInt(10) : -1;
            if (fault == 0) {
                bytes[random.nextInt(bytes.length)] ^= 1;
            }
            if (fault != 1 && fault != 2) {
                store.put(key, ByteSource.wrap(bytes));
            }
            if (fault == 2 || fault == 3) {
                throw new InjectedFailure();
            }
        }

        @Override
        public String urlOf(String key) {
            return store.urlOf(key);
        }

        @Override
        public InputStream get(String key, long position, long end) throws IOException {
            return store.get(key, position, end);
        }

        @Override
        public void forEach(String prefix, Visitor visitor) throws IOException {
            store.forEach(prefix, visitor);
        }

        @Override
        public void delete(String key) throws IOException {
            store.delete(key);
        }

        @Override
        public void close() {}
    }
}
