package io.raftlog.tools.console.raft;

import static io.raftlog.tools.console.TestConsole.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.admin.NewTopic;
import io.raftlog.tools.console.TestConsole;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Raft page and the pages of nodes, on a real node. */
class RaftPagesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private static TestConsole console;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        console = new TestConsole(folder);
        console.client
                .admin()
                .createTopic(NewTopic.of("orders").withPartitions(2))
                .join();
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @Test
    void eachGroupHasItsLeaderAndItsElection() {
        await().atMost(DEADLINE).untilAsserted(() -> {
            assertThat(text(console.page("/raft")))
                    .contains("Groups with a leader 3 of 3")
                    .containsPattern("metadata \\d+ leader \\d+ healthy")
                    .containsPattern("orders/1 \\d+ leader 0 healthy");
            assertThat(text(console.page("/raft/elections"))).containsPattern("orders/1 \\d+ startup – node 1");
        });
    }

    @Test
    void aTopicOrASearchSelectsRows() {
        await().atMost(DEADLINE).untilAsserted(() -> {
            assertThat(text(console.page("/raft?topic=orders&q=1")))
                    .contains("orders/1")
                    .doesNotContain("orders/0", "metadata");
            assertThat(text(console.page("/raft?topic=absent"))).contains("No Raft group matches");
        });
    }

    @Test
    void aNodeIsListedAndHasAPageButAnUnknownOneHasNone() throws Exception {
        await().atMost(DEADLINE).untilAsserted(() -> {
            assertThat(text(console.page("/nodes"))).containsPattern("node 1 \\S+ ready .*2 2 .* free of ");
            assertThat(text(console.page("/nodes/1"))).contains("Metadata group leader", "orders/0", "Drain");
        });
        assertThat(console.get("/nodes/2").statusCode()).isEqualTo(404);
    }

    @Test
    void theOnlyNodeCannotBeDrainedAndThePlanSaysWhy() throws Exception {
        assertThat(text(console.post("/nodes/1/drain").body())).contains("RL-").doesNotContain("Apply");
    }
}
