package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the page on a local cluster. */
@LongRunning("repeats an upgrade with tiering")
class TieringHowToTest {
    static final String PAGE = "docs/how-to/tiering.md";

    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\n(.*?)^```$");

    /** The bucket returns once the consumer has said why it waits. */
    private static final String READ_THROUGH_OUTAGE = """
            mv .raftlog/local/bucket away
            : >warnings
            raftlog consume history -e >records 2>warnings &
            until grep -q RL-4026 warnings; do sleep 0.1; done
            mv away .raftlog/local/bucket
            wait $!
            cat warnings
            wc -l <records
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void aClusterTiersATopicAndRestoresItAfterItsDeletion() throws Exception {
        List<String> blocks = BLOCK.matcher(Repository.read(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(blocks).hasSize(3);
        LocalCluster cluster = LocalCluster.create(
                folder.resolve(".raftlog/local"), LocalCluster.Layout.DEFAULT.withFirstPort(TestPorts.nextCluster()));
        try {
            cluster.start();
            run(blocks.get(0));
            await().atMost(DEADLINE)
                    .until(() -> cluster.nodes().stream().allMatch(node -> segmentsIn(node.data()) <= 2));
            assertThat(run(READ_THROUGH_OUTAGE))
                    .contains("history/0 waits at offset 0", "RL-4026")
                    .endsWith("\n500000\n");
            assertThat(run(blocks.get(1)))
                    .containsPattern("bucket +[\\d.]+ MB uploaded")
                    .endsWith("\n500000\n");

            assertThat(run(blocks.get(2)))
                    .contains("restored   1 topic", "lacks the records that were not uploaded yet");
            List<String> restored =
                    run("raftlog consume history -e 2>/dev/null").lines().toList();
            assertThat(restored.size()).isGreaterThan(100_000);
            assertThat(restored.equals(IntStream.rangeClosed(1, restored.size())
                            .mapToObj(String::valueOf)
                            .toList()))
                    .isTrue();
        } finally {
            cluster.stop();
        }
    }

    private static long segmentsIn(Path data) {
        return Stream.of(Objects.requireNonNull(
                        data.resolve("partitions").toFile().listFiles()))
                .flatMap(partition -> Stream.of(Objects.requireNonNull(partition.list())))
                .filter(name -> name.endsWith(".log"))
                .count();
    }

    private String run(String script) throws Exception {
        return Shell.runInstalled(folder, Map.of(), script, true);
    }
}
