package io.raftlog.tools.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.hostile.Garbled;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Tests reading damaged state files of a local cluster. */
class HostileStateFileProperties {
    private static final String VALID = """
            {"format": 1, "clusterId": "c", "config": {"a": "b"}, "nodes": [
              {"id": 1, "port": 9401, "raftPort": 9501, "knownRaftPort": 9501, "kafkaPort": 9092, "httpPort": 9480,
               "joined": false, "config": {}, "location": {"host": "127.0.0.1"},
               "process": {"pid": 4711, "startMark": "boot:17"}}]}
            """;

    private Path folder = Path.of("");

    @BeforeTry
    void makeFolder() throws IOException {
        folder = Files.createTempDirectory("cluster");
    }

    @AfterTry
    void deleteFolder() throws IOException {
        try (var files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    @Property
    void aGarbledStateFileIsParsedOrRefused(@ForAll("states") byte[] bytes) throws IOException {
        try {
            read(bytes)
                    .ifPresent(state -> state.nodes().forEach(node -> {
                        assertThat(node.id()).isPositive();
                        assertThat(node.address().port()).isPositive();
                        assertThat(node.raftAddress().port()).isPositive();
                    }));
        } catch (LocalClusterException refused) {
            assertRefused(refused);
        }
    }

    @Example
    void validJsonWithAnInvalidStateIsRefused() {
        List<String> invalid = List.of(
                "",
                "null",
                "[]",
                "7",
                "{}",
                "[".repeat(100_000),
                VALID + "{}",
                VALID.replace("joined", "jioned"),
                VALID.replace("\"c\"", "null"),
                VALID.replace("{\"a\": \"b\"}", "null"),
                VALID.replace("\"b\"", "null"),
                VALID.replace("\"id\": 1", "\"id\": 0"),
                VALID.replace("\"id\": 1", "\"id\": 99999999999"),
                VALID.replace("9401", "70000"),
                VALID.replace("\"kafkaPort\": 9092,", ""),
                VALID.replace("4711", "-1"),
                VALID.replace("\"boot:17\"", "null"),
                VALID.replace("}}]", "}}, null]"),
                "{\"format\": 1, \"clusterId\": \"c\", \"config\": {}, \"nodes\": null}");
        for (String text : invalid) {
            assertThatThrownBy(() -> read(text.getBytes(UTF_8)))
                    .as(text.substring(0, Math.min(60, text.length())))
                    .isInstanceOfSatisfying(LocalClusterException.class, this::assertRefused);
        }
    }

    @Example
    void aStateFileThatHasBecomeHugeIsRefusedUnread() throws IOException {
        try (var file = new RandomAccessFile(folder.resolve("cluster.json").toFile(), "rw")) {
            file.setLength(3L << 30);
        }

        assertThatThrownBy(() -> new ClusterDirectory(folder).read())
                .isInstanceOfSatisfying(LocalClusterException.class, this::assertRefused);
    }

    @Example
    void aStateRoundTrips() throws IOException {
        ClusterState state = read(VALID.getBytes(UTF_8)).orElseThrow();

        assertThat(state.node(1).orElseThrow().process()).contains(new ProcessIdentity(4711, "boot:17"));
        assertThat(state.config()).isEqualTo(Map.of("a", "b"));
        new ClusterDirectory(folder).write(state);
        assertThat(new ClusterDirectory(folder).read()).contains(state);
    }

    private Optional<ClusterState> read(byte[] bytes) throws IOException {
        Files.write(folder.resolve("cluster.json"), bytes);
        return new ClusterDirectory(folder).read();
    }

    private void assertRefused(LocalClusterException refused) {
        assertThat(refused).hasMessageContaining(folder.resolve("cluster.json").toString());
        assertThat(refused.code()).isEqualTo(ErrorCode.WRONG_DATA_DIRECTORY);
    }

    @Provide
    Arbitrary<byte[]> states() {
        return Garbled.of(Arbitraries.just(VALID.getBytes(UTF_8)));
    }
}
