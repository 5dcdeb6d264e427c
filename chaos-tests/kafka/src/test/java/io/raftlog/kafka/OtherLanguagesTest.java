package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests Kafka clients for other languages than Java. {@code .ci/install} installs them. A test is skipped if its
 * client is not installed.
 */
@Slow("clients that join groups, one after the other")
@RaftlogCluster(nodes = 4)
class OtherLanguagesTest {
    static final String MODULES =
            Path.of("target", "npm", "node_modules").toAbsolutePath().toString();

    @TempDir
    Path folder;

    /** One process compresses the records, and another reads them back. */
    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void kcatWritesWithEachCodecAndReads(String codec, ClusterControl cluster) throws Exception {
        assumeInstalled("kcat", "-V");
        List<String> lines = IntStream.range(0, 500)
                .mapToObj(i -> "a line that resembles the others " + i)
                .toList();
        Path file = Files.write(folder.resolve("lines"), lines);

        run("kcat", "-b", cluster.kafkaServers(), "-P", "-t", "lines", "-z", codec, "-l", file.toString());

        assertThat(run("kcat", "-b", cluster.kafkaServers(), "-C", "-t", "lines", "-e", "-q")
                        .lines())
                .containsExactlyInAnyOrderElementsOf(lines);
    }

    @Test
    void python(ClusterControl cluster) throws Exception {
        assumeInstalled("/usr/bin/python3", "-c", "import kafka");

        Path program = Files.writeString(folder.resolve("visits.py"), Page.block("python", server(cluster)));

        assertThat(run("/usr/bin/python3", program.toString())).contains("ann saw /home\n");
    }

    @Test
    void javaScript(ClusterControl cluster) throws Exception {
        assumeInstalled("node", "-e", "require('kafkajs')");

        Path program = Files.writeString(folder.resolve("visits.js"), Page.block("javascript", server(cluster)));

        assertThat(run("node", program.toString())).contains("ann saw /home\n");
    }

    @Test
    void c(ClusterControl cluster) throws Exception {
        String program = compile(Page.block("c", server(cluster)));

        assertThat(run(program)).contains("ann saw /home\n");
    }

    /** Covers the transaction protocol before KIP-890, which Kafka's Java client no longer uses. */
    @LongRunning("repeats a failover of the coordinator in C")
    @Test
    void cWritesOneReceiptForEachPaymentThoughTheCoordinatorIsKilled(ClusterControl cluster) throws Exception {
        String program;
        try (InputStream source = getClass().getResourceAsStream("receipts.c")) {
            program = compile(new String(source.readAllBytes(), StandardCharsets.UTF_8));
        }
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        List<String> payments =
                IntStream.range(0, 400).mapToObj(String::valueOf).toList();
        try (Admin admin = clients.admin();
                KafkaProducer<String, String> producer = clients.producer()) {
            admin.createTopics(List.of(topic("payments"), topic("receipts")))
                    .all()
                    .get();
            payments.subList(0, 200).forEach(payment -> pay(producer, payment));
            FutureTask<String> processing =
                    new FutureTask<>(() -> run(program, cluster.kafkaServers(), String.valueOf(payments.size())));
            new Thread(processing).start();
            clients.read("receipts", receipts -> !receipts.isEmpty());
            cluster.kill(cluster.metadataLeader());
            payments.subList(200, 400).forEach(payment -> pay(producer, payment));
            processing.get();

            assertThat(clients.readCommitted("receipts"))
                    .extracting(ConsumerRecord::value)
                    .containsExactlyInAnyOrderElementsOf(payments);
            var committed = admin.listConsumerGroupOffsets(
                            "receipts", new ListConsumerGroupOffsetsOptions().requireStable(true))
                    .partitionsToOffsetAndMetadata()
                    .get();
            assertThat(committed.values().stream()
                            .mapToLong(OffsetAndMetadata::offset)
                            .sum())
                    .isEqualTo(payments.size());
        }
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, Optional.of(3), Optional.empty());
    }

    private static void pay(KafkaProducer<String, String> producer, String payment) {
        producer.send(new ProducerRecord<>("payments", payment, payment));
    }

    private String compile(String source) throws Exception {
        Path empty = Files.writeString(folder.resolve("empty.c"), "#include <librdkafka/rdkafka.h>\n");
        assumeInstalled("gcc", "-fsyntax-only", empty.toString());

        Path program = Files.writeString(folder.resolve("program.c"), source);
        String binary = folder.resolve("program").toString();
        run("gcc", "-Wall", "-Werror", "-o", binary, program.toString(), "-lrdkafka");
        return binary;
    }

    private static String server(ClusterControl cluster) {
        return cluster.kafkaServers().split(",")[0];
    }

    /** Skips the test if the command fails. */
    private void assumeInstalled(String... command) throws Exception {
        String what = String.join(" ", command);
        Process process;
        try {
            process = start(ProcessBuilder.Redirect.PIPE, command);
        } catch (IOException e) {
            assumeTrue(false, "not installed: " + e.getMessage() + "; see .ci/install");
            return;
        }
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assumeTrue(
                process.waitFor() == 0,
                "not installed: \"" + what + "\" printed " + printed.strip() + "; see .ci/install");
    }

    private String run(String... command) throws Exception {
        Path printed = Files.createTempFile(folder, "printed", "");
        Process process = start(ProcessBuilder.Redirect.to(printed.toFile()), command);
        if (!process.waitFor(KafkaClients.DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
            process.destroyForcibly().waitFor();
        }
        assertThat(process.exitValue()).as(Files.readString(printed)).isZero();
        return Files.readString(printed);
    }

    private static Process start(ProcessBuilder.Redirect output, String... command) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output);
        builder.environment().put("NODE_PATH", MODULES);
        return builder.start();
    }
}
