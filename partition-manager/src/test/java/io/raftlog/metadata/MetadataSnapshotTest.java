package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.format.Format;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedContent;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedReader;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetadataSnapshotTest {
    private static final SeedSource NO_SOURCE = (nodeId, groupId, atLeastIndex) -> {
        throw new SeedUnavailableException("the node is down");
    };

    @TempDir
    Path directory;

    private MetadataSnapshotFile file;

    @BeforeEach
    void open() {
        file = new MetadataSnapshotFile(new LocalDisk(), directory);
    }

    private static MetadataImage metadata() {
        MetadataFixture metadata = new MetadataFixture().nodes(3);
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        4, new UUID(9, 4), new NodeAddress("10.0.0.4", 1), new NodeAddress("::1", 65_535), 0, "", ""),
                Format.NEWEST_LEVEL));
        metadata.create("orders", 6, 3);
        RegisteredTopic gone = metadata.create("gone", 1, 1);
        metadata.accept(Commands.alterTopic(
                metadata.topic("orders").id(), Map.of("max.message.bytes", "2048"), Set.of(), 0, false, List.of()));
        metadata.accept(Commands.alterTopicDefaults(Map.of("retention.ms", "-1"), Set.of()));
        metadata.accept(Commands.deleteTopic(gone.id()));
        metadata.accept(Commands.allocateProducerIds(2, 1_000));
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        5, new UUID(9, 5), new NodeAddress("10.0.0.5", 1), new NodeAddress("10.0.0.5", 2), 0, "", ""),
                Format.NEWEST_LEVEL));
        metadata.accept(Commands.removeNode(5, false));
        metadata.accept(Commands.drainNode(2));
        metadata.plan();
        metadata.state.image().membership().reassignments().values().stream()
                .limit(1)
                .forEach(step -> metadata.accept(Commands.stepDone(step)));
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        4, new UUID(9, 44), new NodeAddress("10.0.0.4", 1), new NodeAddress("::1", 65_535), 0, "", ""),
                Format.NEWEST_LEVEL));
        return metadata.state.image();
    }

    @Test
    void everyPartOfTheMetadataSurvivesTheFile() throws IOException {
        MetadataSnapshot snapshot = new MetadataSnapshot(new EntryPosition(7, 4_711), metadata(), GroupLogImage.EMPTY);

        file.write(snapshot);

        assertThat(file.read()).contains(snapshot);
    }

    @Test
    void aMachineResumesFromItsSnapshot() throws IOException {
        MetadataStateMachine machine = restore(new LatestMetadata(), NO_SOURCE);
        apply(machine, 5, MetadataFixture.registration(1, 9401));
        machine.passed(new EntryPosition(2, 6));
        machine.checkpoint().orElseThrow().write();
        LatestMetadata images = new LatestMetadata();

        MetadataStateMachine restored = restore(images, NO_SOURCE);
        restored.opened(new NoGroup());

        assertThat(restored.restored()).contains(new EntryPosition(2, 6));
        assertThat(images.latest().nodes()).containsOnlyKeys(1);
        apply(restored, 7, MetadataFixture.registration(2, 9402));
        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2);
        assertThat(images.latest().version()).isEqualTo(2);
    }

    @Test
    void aMachineWithoutAFileTakesNoSnapshots() {
        MetadataStateMachine machine = new MetadataStateMachine(new LatestMetadata());

        apply(machine, 0, MetadataFixture.registration(1, 9401));

        assertThat(machine.checkpoint()).isEmpty();
    }

    @Test
    void nothingIsPublishedBeforeThereWasASnapshot() throws IOException {
        LatestMetadata images = new LatestMetadata();

        MetadataStateMachine machine = restore(images, NO_SOURCE);
        machine.opened(new NoGroup());

        assertThat(machine.restored()).isEmpty();
        assertThat(images.latest()).isSameAs(MetadataImage.EMPTY);
    }

    @Test
    void aLaggingMachineInstallsTheStateOfAnotherMember() throws IOException {
        MetadataStateMachine ahead = new MetadataStateMachine(new LatestMetadata());
        apply(ahead, 5, MetadataFixture.registration(1, 9401));
        apply(ahead, 6, MetadataFixture.registration(2, 9402));
        assertThatThrownBy(() -> ahead.offerSeed(7)).isInstanceOf(SeedUnavailableException.class);
        LatestMetadata images = new LatestMetadata();
        // Node 2 sends an invalid snapshot, so the machine must try node 3.
        MetadataStateMachine lagging = restore(
                images,
                (nodeId, groupId, index) -> session(
                        nodeId == 2
                                ? SeedContent.ofCheckpoint(new EntryPosition(2, 9), ByteBuffer.wrap(new byte[] {-1}))
                                : ahead.offerSeed(index)));

        assertThat(await().atMost(Duration.ofSeconds(60))
                        .until(() -> lagging.seed(List.of(2, 3), 6), Optional::isPresent))
                .contains(new EntryPosition(2, 6));
        lagging.installSeed();

        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2);
        assertThat(lagging.restored()).contains(new EntryPosition(2, 6));
        assertThat(directory.resolve("snapshot.seed")).doesNotExist();
        // An entry that was in flight during the installation is not applied twice.
        apply(lagging, 6, MetadataFixture.registration(3, 9403));
        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2);
        apply(lagging, 7, MetadataFixture.registration(3, 9403));
        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2, 3);
        assertThat(restore(new LatestMetadata(), NO_SOURCE).restoredFromSeed()).isTrue();
        lagging.checkpoint().orElseThrow().write();
        assertThat(restore(new LatestMetadata(), NO_SOURCE).restoredFromSeed()).isFalse();
    }

    private MetadataStateMachine restore(LatestMetadata images, SeedSource seeds) throws IOException {
        return MetadataStateMachine.restore(new UUID(1, 1), images, file, seeds, MetadataLeadership.NONE);
    }

    private static SeedSource.Session session(SeedContent content) {
        var reader = new SeedReader(content);
        return new SeedSource.Session() {
            @Override
            public SeedManifest manifest() {
                return content.manifest();
            }

            @Override
            public void request(String name, long heldBytes, int heldCrc) throws IOException {
                reader.begin(name, heldBytes, heldCrc);
            }

            @Override
            public SeedChunk next() throws IOException {
                return reader.next();
            }

            @Override
            public void close() {}
        };
    }

    @Test
    void aDamagedSnapshotIsRefused() throws IOException {
        file.write(new MetadataSnapshot(new EntryPosition(7, 4_711), metadata(), GroupLogImage.EMPTY));
        Path path = directory.resolve("snapshot");
        byte[] bytes = Files.readAllBytes(path);
        bytes[bytes.length / 2] ^= 4;
        Files.write(path, bytes);

        assertThatThrownBy(() -> restore(new LatestMetadata(), NO_SOURCE))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(path.toString());
    }

    @Test
    void aSnapshotOfANewerFormatIsRefused() throws IOException {
        new ChecksummedFile(
                        new LocalDisk(),
                        directory.resolve("snapshot"),
                        0x524C4D44,
                        Format.METADATA_SNAPSHOT.newest() + 1)
                .write(ByteBuffer.allocate(1));

        assertThatThrownBy(() -> file.read()).isInstanceOf(NewerFormatException.class);
    }

    private static void apply(MetadataStateMachine machine, long index, Command command) {
        machine.apply(new EntryPosition(2, index), MetadataCodec.encodeCommand(command, 1));
    }

    private static final class NoGroup implements RaftGroupHandle {
        @Override
        public CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Void> readBarrier() {
            throw new AssertionError();
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void announceCommit(long index) {}

        @Override
        public RaftGroupStatus status() {
            throw new AssertionError();
        }

        @Override
        public int clusterLevel() {
            return 1;
        }
    }
}
