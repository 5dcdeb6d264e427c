package io.raftlog.broker.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.log.BatchSpan;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.partition.seed.RaftLogHolds;
import io.raftlog.partition.seed.ReplicaSeeding;
import io.raftlog.partition.seed.ReplicaSpace;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedContent;
import io.raftlog.partition.seed.SeedFile;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.peer.v1.SeedRequest;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.PeerPort;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transfers of replica files over real connections. */
@Slow("transfers seeds between Raft ports")
class SeedTransferTest {
    private static final ReplicaSpace UNLIMITED_SPACE = () -> Long.MAX_VALUE;
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final UUID GROUP = new UUID(4, 2);
    private static final EntryPosition POSITION = new EntryPosition(3, 99);
    private static final byte[] CHECKPOINT = "what was applied".getBytes(UTF_8);

    @TempDir
    private Path folder;

    private final ExecutorService executor = Executors.newCachedThreadPool();
    private PartitionLog log;
    private PeerPorts ports;
    private PeerPort sender;
    private PeerPort receiver;
    private SeedSource source;

    @BeforeEach
    void start() throws IOException {
        log = PartitionLog.open(folder.resolve("source"), new LogSettings(1 << 20, 4096));
        for (int i = 0; i < 60; i++) {
            append(i + " " + "x".repeat(100_000));
        }
        ports = new PeerPorts(folder);
        sender = ports.start(1);
        receiver = ports.start(3);
        sender.serveStreams(SeedSender.PARTITIONS, new SeedSender(this::offer));
        source = new SeedReceiver(CompletableFuture.completedFuture(receiver), SeedSender.PARTITIONS);
    }

    @AfterEach
    void stop() throws Exception {
        ports.close();
        executor.shutdownNow();
        log.close();
    }

    private void append(String value) throws IOException {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 20);
        builder.tryAppend(1_000, null, UTF_8.encode(value), List.of());
        ByteBuffer batch = builder.build(-1, (short) -1, -1);
        long offset = log.endOffset();
        ByteBuffer prefix = RecordBatchStamp.of(batch, offset);
        log.append(List.of(new BatchSpan(offset, offset + 1, batch.remaining(), 1_000)), List.of(prefix));
        log.flush();
    }

    private SeedOffer offer(UUID groupId, long atLeastIndex) throws IOException {
        if (!groupId.equals(GROUP) || atLeastIndex > POSITION.index()) {
            throw new SeedUnavailableException("no such seed");
        }
        return new SeedOffer(
                POSITION,
                log.endOffset(),
                CHECKPOINT,
                log.pin(log.endOffset()),
                new RaftLogHolds(System::nanoTime).hold(POSITION.index()),
                SeedManifest.Origin.NONE);
    }

    @Test
    void aReplicaIsCopiedByteForByte() throws Exception {
        Path replica = Files.createDirectory(folder.resolve("replica"));
        try (var seeding = new ReplicaSeeding(
                GROUP,
                new LocalDisk(),
                replica,
                source,
                UNLIMITED_SPACE,
                executor,
                (directory, manifest, wanted) -> {})) {
            await().atMost(DEADLINE)
                    .until(() -> seeding.ready(List.of(1), POSITION.index()).equals(Optional.of(POSITION)));
            seeding.install();
        }

        Map<String, byte[]> expected = files(folder.resolve("source"));
        Map<String, byte[]> installed = files(replica);
        assertThat(installed.remove(SeedFile.CHECKPOINT)).isEqualTo(CHECKPOINT);
        assertThat(installed.keySet()).hasSizeGreaterThan(3).isEqualTo(expected.keySet());
        installed.forEach((name, bytes) -> assertThat(bytes).as(name).isEqualTo(expected.get(name)));
    }

    @Test
    void anInterruptedTransferResumes() throws Exception {
        Path replica = Files.createDirectory(folder.resolve("replica"));
        SeedSource flaky = (nodeId, groupId, index) -> new BreakingSession(source.open(nodeId, groupId, index), 7);
        try (var seeding = new ReplicaSeeding(
                GROUP,
                new LocalDisk(),
                replica,
                flaky,
                UNLIMITED_SPACE,
                executor,
                (directory, manifest, wanted) -> {})) {
            await().atMost(DEADLINE).until(() -> seeding.ready(List.of(1), 1).isPresent());
            seeding.install();
        }

        assertThat(files(replica))
                .containsKeys(files(folder.resolve("source")).keySet().toArray(new String[0]));
    }

    /** Breaks after some chunks; every attempt gets further than the previous one. */
    private static final class BreakingSession implements SeedSource.Session {
        private final SeedSource.Session session;
        private int chunksLeft;

        BreakingSession(SeedSource.Session session, int chunks) {
            this.session = session;
            this.chunksLeft = chunks;
        }

        @Override
        public SeedManifest manifest() {
            return session.manifest();
        }

        @Override
        public void request(String name, long heldBytes, int heldCrc) throws IOException {
            session.request(name, heldBytes, heldCrc);
        }

        @Override
        public SeedChunk next() throws IOException {
            SeedChunk chunk = session.next();
            // Do not count empty chunks: the session sends one for each file that is already complete.
            if (chunk.bytes().hasRemaining() && --chunksLeft < 0) {
                close();
                throw new SeedUnavailableException("broken off");
            }
            return chunk;
        }

        @Override
        public void close() throws IOException {
            session.close();
        }
    }

    @Test
    void filesThatAreDeletedDuringATransferAreStillSent() throws Exception {
        Map<String, byte[]> before = files(folder.resolve("source"));
        try (SeedSource.Session session = source.open(1, GROUP, 1)) {
            log.deleteBefore(log.endOffset());
            assertThat(files(folder.resolve("source"))).hasSize(1);

            String first = session.manifest().files().get(1).name();
            session.request(first, 0, 0);
            byte[] expected = Objects.requireNonNull(before.get(first));
            var received = ByteBuffer.allocate(expected.length);
            SeedChunk chunk;
            do {
                chunk = session.next();
                received.put(chunk.bytes());
            } while (!chunk.last());

            assertThat(received.array()).isEqualTo(expected);
        }
    }

    @Test
    void anUnavailableSeedIsRefusedAndReleasesItsStream() throws Exception {
        assertThatThrownBy(() -> source.open(1, new UUID(1, 1), 1)).hasMessageContaining("no such seed");
        assertThatThrownBy(() -> source.open(1, GROUP, 100)).hasMessageContaining("no such seed");
        assertThatThrownBy(() -> source.open(2, GROUP, 1)).hasMessageContaining("address of n2");
        try (var stream = receiver.open(1, SeedSender.PARTITIONS, DEADLINE)) {
            stream.send(SeedRequest.getDefaultInstance());
            assertThatThrownBy(stream::receive).hasMessageContaining("invalid group id");
        }
        try (SeedSource.Session session = source.open(1, GROUP, 1)) {
            session.request("../" + SeedFile.CHECKPOINT, 0, 0);
            assertThatThrownBy(session::next).hasMessageContaining("not part of the seed");
        }

        assertAllStreamsAreFree();
    }

    @Test
    void concurrentTransfersAreLimited() throws Exception {
        List<SeedSource.Session> sessions = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            sessions.add(source.open(1, GROUP, 1));
        }

        assertThatThrownBy(() -> source.open(1, GROUP, 1)).hasMessageContaining("already sending 4 seeds");

        for (SeedSource.Session session : sessions) {
            session.close();
        }
        assertAllStreamsAreFree();
    }

    @Test
    void aRepairGetsAStreamWhileThrottledSeedsHaveAllOfTheirs() throws Exception {
        var throttled = new AtomicBoolean(true);
        sender.serveStreams(
                SeedSender.METADATA, new SeedSender(this::offer, group -> bytes -> true, group -> throttled.get()));
        var seeds = new SeedReceiver(CompletableFuture.completedFuture(receiver), SeedSender.METADATA);
        for (int i = 0; i < 4; i++) {
            seeds.open(1, GROUP, 1);
        }
        assertThatThrownBy(() -> seeds.open(1, GROUP, 1)).hasMessageContaining("already sending");

        throttled.set(false);

        seeds.open(1, GROUP, 1).close();
    }

    @Test
    void aCheckpointLargerThanAFrameArrivesWhileAllStreamsForPartitionsAreTaken() throws Exception {
        byte[] state = new byte[(21 << 20) + 1];
        new Random(1).nextBytes(state);
        sender.serveStreams(
                SeedSender.METADATA,
                new SeedSender((group, index) -> SeedContent.ofCheckpoint(POSITION, ByteBuffer.wrap(state))));
        for (int i = 0; i < 4; i++) {
            source.open(1, GROUP, 1);
        }
        var metadata = new SeedReceiver(CompletableFuture.completedFuture(receiver), SeedSender.METADATA);

        try (var seeding = new ReplicaSeeding(
                GROUP,
                new LocalDisk(),
                folder.resolve("replica"),
                metadata,
                UNLIMITED_SPACE,
                executor,
                (dir, manifest, wanted) -> {})) {
            await().atMost(DEADLINE).until(() -> seeding.ready(List.of(1), 1).isPresent());

            assertThat(Arrays.equals(Files.readAllBytes(seeding.incoming().resolve(SeedFile.CHECKPOINT)), state))
                    .isTrue();
        }
    }

    private void assertAllStreamsAreFree() throws IOException {
        List<SeedSource.Session> sessions = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            sessions.add(await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() -> source.open(1, GROUP, 1), session -> session != null));
        }
        for (SeedSource.Session session : sessions) {
            session.close();
        }
    }

    private static Map<String, byte[]> files(Path directory) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        try (Stream<Path> paths = Files.list(directory)) {
            for (Path path : paths.toList()) {
                String name = path.getFileName().toString();
                if (name.endsWith(".log") || name.equals(SeedFile.CHECKPOINT)) {
                    files.put(name, Files.readAllBytes(path));
                }
            }
        }
        return files;
    }

    /** A batch with its base offset, as in a log file. */
    private static final class RecordBatchStamp {
        static ByteBuffer of(ByteBuffer batch, long baseOffset) throws IOException {
            try {
                ByteBuffer prefix = RecordBatch.of(batch).stampedPrefix(baseOffset, 1);
                ByteBuffer stamped = ByteBuffer.allocate(batch.remaining());
                stamped.put(prefix.duplicate());
                stamped.put(batch.duplicate().position(batch.position() + prefix.remaining()));
                return stamped.flip();
            } catch (CorruptBatchException e) {
                throw new IOException(e);
            }
        }
    }
}
