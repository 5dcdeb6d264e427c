package io.raftlog.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.tools.cluster.AnyPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A cluster of node processes and its console process, as {@code raftlog local start} starts them, and a browser. */
record ConsoleFixture(LocalCluster cluster, RaftlogClient client, String url, Browser browser)
        implements AutoCloseable {
    /** Where tests leave their screenshots. */
    static final Path SCREENSHOTS = Path.of("target", "console");

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    static ConsoleFixture start(Path folder, LocalCluster.Layout layout) throws IOException {
        Browser browser = Browser.start(folder.resolve("profile"));
        try {
            browser.resize(Browser.WIDE);
            return AnyPorts.start(port -> start(
                    Files.createTempDirectory(folder, "home").resolve(".raftlog/local"),
                    layout.withFirstPort(port),
                    browser));
        } catch (IOException | RuntimeException e) {
            browser.close();
            throw e;
        }
    }

    private static ConsoleFixture start(Path root, LocalCluster.Layout layout, Browser browser) {
        LocalCluster cluster = LocalCluster.create(root, layout);
        try {
            cluster.start(START_TIMEOUT, ready -> {});
            String url = cluster.startConsole();
            return new ConsoleFixture(cluster, RaftlogClient.connect(cluster.clientConfig()), url, browser);
        } catch (RuntimeException e) {
            cluster.destroy();
            throw e;
        }
    }

    void open(String path) {
        browser.open(url + path);
    }

    Topic createTopic(String name, int partitions) {
        return client.admin()
                .createTopic(NewTopic.of(name).withPartitions(partitions))
                .join();
    }

    /** Returns when all records are acknowledged. */
    void write(Stream<ProducerRecord<String, String>> records) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            Futures.all(records.map(producer::send).toList()).join();
        }
    }

    /** Commits an offset in the topic's first partition, which creates the group if it does not exist. */
    CompletableFuture<Void> commit(String group, Topic topic, long offset) {
        var committed = new Copies.CommittedOffset(new PartitionId(topic.id(), 0), offset, "");
        return client.admin().copies().commit(group, List.of(committed));
    }

    /** Starts the writer of the Faults page, and waits until each replica has records. An empty one would not vote. */
    void startWriter() {
        open("/faults");
        browser.click("Start writing");
        browser.awaitText("#acknowledged", ",");
        Browser.eventually(() -> assertThat(browser.texts(".raft-groups tbody tr"))
                .filteredOn(row -> row.contains("raftlog-faults/"))
                .hasSize(3)
                .allMatch(row -> row.contains("healthy")));
    }

    @Override
    public void close() {
        try (browser;
                client) {
            cluster.destroy();
        }
    }
}
