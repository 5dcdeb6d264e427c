package io.raftlog.broker.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {
    @TempDir
    private Path folder;

    @Test
    void aDirectoryKeepsItsIdentity() throws Exception {
        UUID first;
        try (DataDirectory directory = DataDirectory.open(config(Map.of()))) {
            first = directory.directoryId();
        }

        try (DataDirectory again = DataDirectory.open(config(Map.of()))) {
            assertThat(again.directoryId()).isEqualTo(first);
        }
    }

    @Test
    void aDirectoryWithAnotherClusterNodeOrFoundersIsRefusedWithBothValues() throws Exception {
        DataDirectory.open(config(Map.of())).close();

        assertThat(refusal(Map.of("cluster.id", "other")).message())
                .contains("\"test\"")
                .contains("\"other\"");
        assertThat(refusal(Map.of("node.id", "2")).message()).contains("node 1").contains("says 2");
        assertThat(refusal(Map.of("cluster.nodes", "1@127.0.0.1:9777")).message())
                .contains("9501")
                .contains("9777");
        assertThat(refusal(Map.of("node.id", "2")).code()).isEqualTo(ErrorCode.WRONG_DATA_DIRECTORY);
    }

    @ParameterizedTest
    @ValueSource(strings = {".", "quarantined"})
    void aRaftLogOfNoPartitionIsRefusedByName(String place) throws Exception {
        UUID metadata = new UUID(1, -1);
        try (DataDirectory directory = DataDirectory.open(config(Map.of()))) {
            Path parent = directory.raft().resolve(place).normalize();
            for (Object own : List.of(metadata, new UUID(2, 1), "lost+found")) {
                Files.createDirectories(parent.resolve(own.toString()));
            }
            directory.requireOwnGroups(metadata);

            Path foreign = Files.createDirectory(parent.resolve(new UUID(2, -1).toString()));

            assertThatThrownBy(() -> directory.requireOwnGroups(metadata)).hasMessageContaining(foreign.toString());
        }
    }

    @Test
    void aDirectoryOfANewerFormatIsRefused() throws Exception {
        DataDirectory.open(config(Map.of())).close();
        Path identity = folder.resolve("data").resolve(NodeIdentity.FILE);
        Files.delete(folder.resolve("data").resolve(NodeIdentity.COPY));
        Files.writeString(identity, Files.readString(identity).replace("version=1", "version=2"));

        assertThat(refusal(Map.of()).message())
                .contains(identity.toString())
                .contains("format 2")
                .contains("understands 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"format=1", "format.version=1", "format.version=2"})
    void aDirectoryOfAnEarlierFormatIsRefusedAndLeftUnchanged(String format) throws Exception {
        DataDirectory.open(config(Map.of())).close();
        Path identity = folder.resolve("data").resolve(NodeIdentity.FILE);
        Files.delete(folder.resolve("data").resolve(NodeIdentity.COPY));
        Files.writeString(identity, Files.readString(identity).replace("version=" + NodeIdentity.FORMAT, format));

        assertThat(refusal(Map.of()).toString()).contains("development build", "raftlog backup", "raftlog restore");
        assertThat(identity).content().contains(format);
    }

    @Test
    void theIdentityAndItsCopyAreRestoredFromEachOther() throws Exception {
        DataDirectory first = DataDirectory.open(config(Map.of()));
        first.close();

        for (String name : List.of(NodeIdentity.FILE, NodeIdentity.COPY)) {
            Path file = first.root().resolve(name);
            byte[] intact = Files.readAllBytes(file);
            int inId =
                    new String(intact, ISO_8859_1).indexOf(first.directoryId().toString());
            for (int at : new int[] {-1, 0, inId, inId + 14, intact.length - 2}) {
                Files.delete(file);
                if (at >= 0) {
                    byte[] flipped = intact.clone();
                    flipped[at] ^= 1;
                    Files.write(file, flipped);
                }

                try (DataDirectory again = DataDirectory.open(config(Map.of()))) {
                    assertThat(again.directoryId()).isEqualTo(first.directoryId());
                }
                assertThat(file).hasBinaryContent(intact);
            }
        }
    }

    @Test
    void aDamagedOrMissingIdentityWithoutACopyIsRefused() throws Exception {
        DataDirectory.open(config(Map.of())).close();
        Files.delete(folder.resolve("data").resolve(NodeIdentity.COPY));
        Path identity = folder.resolve("data").resolve(NodeIdentity.FILE);

        Files.writeString(identity, "version=1\n");
        assertThat(refusal(Map.of()).message()).contains("damaged");

        Files.delete(identity);
        assertThat(refusal(Map.of()).message()).contains("missing");
    }

    @Test
    void aDirectoryInUseIsRefusedAndFreeAfterwards() throws Exception {
        DataDirectory holder = DataDirectory.open(config(Map.of()));

        assertThat(refusal(Map.of()).code()).isEqualTo(ErrorCode.DATA_DIRECTORY_IN_USE);

        holder.close();
        DataDirectory.open(config(Map.of())).close();
    }

    @Test
    void aRefusedStartLeavesTheDirectoryFree() throws Exception {
        DataDirectory.open(config(Map.of())).close();
        refusal(Map.of("cluster.id", "other"));

        DataDirectory.open(config(Map.of())).close();
    }

    @Test
    void aDiscardedPartitionIsGone() throws Exception {
        PartitionId id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 3);
        try (DataDirectory directory = DataDirectory.open(config(Map.of()))) {
            Files.createDirectories(directory.partition(id));
            Files.writeString(directory.partition(id).resolve("00000000000000000000.log"), "x");

            directory.discard(id);
            directory.discard(id);

            assertThat(directory.partition(id)).doesNotExist();
            assertThat(folder.resolve("data").resolve("trash")).isEmptyDirectory();
        }
    }

    private NodeConfig config(Map<String, String> changes) throws NodeStartException {
        Map<String, String> values = new HashMap<>(Map.of(
                "cluster.id", "test",
                "node.id", "1",
                "data.dir", folder.resolve("data").toString(),
                "cluster.nodes", "1@127.0.0.1:9501,2@127.0.0.1:9502"));
        values.putAll(changes);
        return NodeConfig.of(values);
    }

    private Refusal refusal(Map<String, String> changes) {
        NodeStartException refused =
                catchThrowableOfType(NodeStartException.class, () -> DataDirectory.open(config(changes)));
        if (refused == null) {
            throw new AssertionError("was not refused");
        }
        return refused.refusal();
    }
}
