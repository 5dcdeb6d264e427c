package io.raftlog.console;

import static io.raftlog.console.Browser.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.common.Futures;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the lists stay small and searchable in a large cluster. */
@LongRunning("creates 1,000 topics and 10,000 groups")
class LargeConsoleTest {
    private static final int TOPICS = 1_000;
    private static final int GROUPS = 10_000;
    private static final int BATCH_SIZE = 20;

    /** A page that listed every topic or group would have several times as many elements. */
    private static final long MAX_ELEMENTS = 3_000;

    @Test
    void everyListShowsOnePageAndFindsOneName(@TempDir Path folder) throws IOException {
        try (ConsoleFixture console = ConsoleFixture.start(folder, LocalCluster.Layout.DEFAULT)) {
            fill(console);
            Browser browser = console.browser();

            for (String section : List.of("", "raft", "topics", "groups", "nodes", "faults")) {
                console.open("/" + section);
                browser.awaitText("#status", "Healthy");
                browser.screenshot(ConsoleFixture.SCREENSHOTS.resolve("large-" + section + ".png"));
                assertThat((Long) browser.evaluate("document.querySelectorAll('*').length"))
                        .as(section)
                        .isLessThan(MAX_ELEMENTS);
            }
            console.open("/");
            browser.awaitText("main", "No group with lag to show");
            assertFinds(console, "/raft", "1,001", topic(TOPICS - 1));
            assertFinds(console, "/topics", "1,000", topic(TOPICS - 1));
            assertFinds(console, "/groups", "10,000", group(GROUPS - 1));
            assertThat(browser.errors()).isEmpty();
        }
    }

    private static void fill(ConsoleFixture console) {
        List<Topic> topics = Futures.inBatches(
                        IntStream.range(0, TOPICS).boxed().toList(),
                        BATCH_SIZE,
                        n -> console.client()
                                .admin()
                                .createTopic(
                                        NewTopic.of(topic(n)).withPartitions(1).withReplicationFactor(1)))
                .join();
        Futures.inBatches(
                        IntStream.range(0, GROUPS).boxed().toList(),
                        BATCH_SIZE,
                        n -> console.commit(group(n), topics.get(n % TOPICS), 0))
                .join();
    }

    private static void assertFinds(ConsoleFixture console, String path, String total, String name) {
        Browser browser = console.browser();
        console.open(path);
        browser.awaitText(".paging", "1 to 50 of " + total);

        browser.type("q", name + "\n");

        eventually(() -> assertThat(browser.texts("main tbody tr"))
                .singleElement()
                .asString()
                .contains(name));
    }

    private static String topic(int number) {
        return "topic-" + number;
    }

    private static String group(int number) {
        return "group-" + number;
    }
}
