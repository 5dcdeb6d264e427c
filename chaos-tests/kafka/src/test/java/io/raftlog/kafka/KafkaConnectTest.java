package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Kafka Connect with one distributed worker and exactly-once source connectors. */
@LongRunning("a Connect worker that is killed and restarted")
@RaftlogCluster(nodes = 4)
@SuppressWarnings("InlineFormatString") // A long template reads better with a name.
class KafkaConnectTest {
    private static final String SINK = """
            {"name": "copy", "config": {
              "connector.class": "io.raftlog.examples.connect.FileSink",
              "file": "%s", "topics": "lines", "consumer.override.isolation.level": "read_committed"}}
            """;

    @TempDir
    Path folder;

    /**
     * The worker is killed midway. After the restart it must recover the connector and its offsets from Connect's
     * internal topics.
     */
    @Test
    void linesGoFromAFileThroughATopicToAFileOnceAndInOrder(ClusterControl cluster) throws Exception {
        Path file = folder.resolve("app.log");
        Path copy = folder.resolve("copy.log");
        String source = Page.block("json", "")
                .replace("/var/log/app.log", file.toString())
                .replace("\"topic\"", "\"exactly.once.support\": \"required\", \"topic\"");
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        List<String> lines = new ArrayList<>();
        try (Admin admin = clients.admin()) {
            // Use a single partition to preserve the order of the lines.
            admin.createTopics(List.of(new NewTopic("lines", Optional.of(1), Optional.empty())))
                    .all()
                    .get();
        }

        try (PrintWriter log = new PrintWriter(Files.newBufferedWriter(file), true);
                Application worker = new Application(
                        ConnectDistributed.class, ConnectWorker.settings(cluster.kafkaServers(), folder))) {
            Runnable writeLine = () -> {
                lines.add("line " + lines.size());
                log.println(lines.get(lines.size() - 1));
            };
            ConnectWorker.create(source);
            clients.untilWritten("lines", writeLine);
            cluster.killLeader("lines", 0);
            clients.untilWritten("lines", writeLine);
            worker.kill();
            worker.startAgain();
            writeLine.run();

            assertThat(clients.read("lines", read -> read.size() >= lines.size()))
                    .extracting(ConsumerRecord::value)
                    .containsExactlyElementsOf(lines);
            ConnectWorker.create(SINK.formatted(copy));
            awaitLines(copy, lines);
        }
    }

    private static void awaitLines(Path file, List<String> lines) {
        await().atMost(KafkaClients.DEADLINE)
                .untilAsserted(() -> assertThat(file).exists().content().isEqualTo(String.join("\n", lines) + "\n"));
    }
}
