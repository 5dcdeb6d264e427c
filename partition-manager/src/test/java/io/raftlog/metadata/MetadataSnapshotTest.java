package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.format.Format;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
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
    private static final MetadataMembers NO_MEMBERS = nodeId -> new CompletableFuture<>();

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
                        4, new UUID(9, 4), new NodeAddress("10.0.0.4", 1), new NodeAddress("::1", 65_535), 0, ""),
                Format.NEWEST_LEVEL));
        metadata.create("orders", 6, 3);
        RegisteredTopic gone = metadata.create("gone", 1, 1);
        metadata.accept(Commands.alterTopic(
                metadata.topic("orders").id(), Map.of("max.message.bytes", "2048"), Set.of(), 0, false, List.of()));
        metadata.accept(Commands.deleteTopic(gone.id()));
        metadata.accept(Commands.allocateProducerIds(2, 1_000));
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        5, new UUID(9, 5), new NodeAddress("10.0.0.5", 1), new NodeAddress("10.0.0.5", 2), 0, ""),
                Format.NEWEST_LEVEL));
        metadata.accept(Commands.removeNode(5, false));
        metadata.accept(Commands.drainNode(2));
        metadata.state.image().membership().reassignments().values().stream()
                .limit(1)
                .forEach(step -> metadata.accept(Commands.stepDone(step)));
        metadata.accept(Commands.registerNode(
                new RegisteredNode(
                        4, new UUID(9, 44), new NodeAddress("10.0.0.4", 1), new NodeAddress("::1", 65_535), 0, ""),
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
        MetadataStateMachine machine = MetadataStateMachine.restore(new LatestMetadata(), file, NO_MEMBERS);
        apply(machine, 5, MetadataFixture.registration(1, 9401));
        machine.passed(new EntryPosition(2, 6));
        machine.checkpoint().orElseThrow().write();
        LatestMetadata images = new LatestMetadata();

        MetadataStateMachine restored = MetadataStateMachine.restore(images, file, NO_MEMBERS);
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

        MetadataStateMachine machine = MetadataStateMachine.restore(images, file, NO_MEMBERS);
        machine.opened(new NoGroup());

        assertThat(machine.restored()).isEmpty();
        assertThat(images.latest()).isSameAs(MetadataImage.EMPTY);
    }

    @Test
    void aLaggingMachineInstallsTheStateOfAnotherMember() throws IOException {
        MetadataStateMachine ahead = new MetadataStateMachine(new LatestMetadata());
        apply(ahead, 5, MetadataFixture.registration(1, 9401));
        apply(ahead, 6, MetadataFixture.registration(2, 9402));
        var responses = new ArrayDeque<>(List.of(Optional.<ByteBuffer>empty(), ahead.stateBytes()));
        LatestMetadata images = new LatestMetadata();
        MetadataStateMachine lagging = MetadataStateMachine.restore(
                images, file, nodeId -> CompletableFuture.completedFuture(responses.remove()));

        assertThat(lagging.seed(List.of(2), 6)).isEmpty();
        assertThat(lagging.seed(List.of(2), 6)).isEmpty();
        assertThat(lagging.seed(List.of(2), 6)).contains(new EntryPosition(2, 6));
        lagging.installSeed();

        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2);
        assertThat(lagging.restored()).contains(new EntryPosition(2, 6));
        // An entry that was in flight during the installation is not applied twice.
        apply(lagging, 6, MetadataFixture.registration(3, 9403));
        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2);
        apply(lagging, 7, MetadataFixture.registration(3, 9403));
        assertThat(images.latest().nodes()).containsOnlyKeys(1, 2, 3);
        assertThat(MetadataStateMachine.restore(new LatestMetadata(), file, NO_MEMBERS)
                        .restoredFromSeed())
                .isTrue();
        lagging.checkpoint().orElseThrow().write();
        assertThat(MetadataStateMachine.restore(new LatestMetadata(), file, NO_MEMBERS)
                        .restoredFromSeed())
                .isFalse();
    }

    @Test
    void aDamagedSnapshotIsRefused() throws IOException {
        file.write(new MetadataSnapshot(new EntryPosition(7, 4_711), metadata(), GroupLogImage.EMPTY));
        Path path = directory.resolve("snapshot");
        byte[] bytes = Files.readAllBytes(path);
        bytes[bytes.length / 2] ^= 4;
        Files.write(path, bytes);

        assertThatThrownBy(() -> MetadataStateMachine.restore(new LatestMetadata(), file, NO_MEMBERS))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(path.toString());
    }

    @Test
    void aSnapshotOfANewerFormatIsRefused() throws IOException {
        new ChecksummedFile(
                        new LocalDisk(),
                        directory.resolve("snapshot"),
                        0x524C4D53,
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
