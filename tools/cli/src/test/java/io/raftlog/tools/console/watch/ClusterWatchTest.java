package io.raftlog.tools.console.watch;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.tier.Slow;
import io.raftlog.tools.console.TestConsole;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the lags of all groups are cached. The clock moves only when a test moves it. */
@Slow("starts a node")
class ClusterWatchTest {
    private static TestConsole console;

    private volatile Instant now = Instant.parse("2026-01-31T10:00:00Z");

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        console = new TestConsole(folder);
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @Test
    void aShortListIsCurrentAndALongOneIsCached() {
        int many = ClusterWatch.MAX_UNCACHED_GROUPS + 1;
        var watch = new ClusterWatch(console.client, () -> now);
        Admin admin = console.client.admin();
        var partition = new PartitionId(
                admin.createTopic(NewTopic.of("orders").withPartitions(1))
                        .join()
                        .id(),
                0);
        createGroups(partition, 0, 1);
        assertThat(listed(watch)).isOne();
        createGroups(partition, 1, many);
        assertThat(listed(watch)).isEqualTo(many);

        createGroups(partition, many, many + 1);

        assertThat(listed(watch)).isEqualTo(many);
        now = now.plus(Duration.ofSeconds(10));
        eventually().untilAsserted(() -> assertThat(listed(watch)).isEqualTo(many + 1));
    }

    @Test
    void aFailedCallIsReported() {
        RaftlogClient client = RaftlogClient.connect(console.bootstrapServers());
        var watch = new ClusterWatch(client, () -> now);

        client.close();

        eventually().untilAsserted(() -> assertThat(watch.groupLags().failure()).isPresent());
    }

    private static int listed(ClusterWatch watch) {
        return watch.listGroupLags().join().groups().orElseThrow().size();
    }

    private static void createGroups(PartitionId partition, int from, int to) {
        var offsets = List.of(new Copies.CommittedOffset(partition, 0, ""));
        Futures.inBatches(
                        IntStream.range(from, to).boxed().toList(),
                        50,
                        n -> console.client.admin().copies().commit("group-" + n, offsets))
                .join();
    }
}
