package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.Consumer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** End-to-end tests of commands on a single-node cluster. They check output, exit codes and effects. */
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Slow("starts a node process")
class ClusterCommandsTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(100);

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;
    private static RaftlogClient client;

    private final TestStdio run = TestStdio.create(folder, Map.of(), "");

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.start();
        client = RaftlogClient.connect(cluster.bootstrapServers());
    }

    @AfterAll
    static void destroy() {
        client.close();
        cluster.destroy();
    }

    @Test
    void anotherPortOfANodeIsRecognizedAndTheClientPortIsNamed() {
        Map<String, String> ports = Map.of(
                cluster.kafkaServers(), "is a port for Kafka clients",
                cluster.node(1).httpAddress().toString(), "is an HTTP port",
                cluster.node(1).raftAddress().toString(), "Raft port");

        assertThat(ports).allSatisfy((address, diagnosis) -> {
            TestStdio wrong = TestStdio.create();
            assertThat(wrong.run("topic", "list", "-b", address)).isEqualTo(4);
            assertThat(wrong.stderr()).contains(address, diagnosis, "use " + cluster.bootstrapServers());
        });
    }

    @Test
    void commandsFindTheClusterOfThisMachinesNode(@TempDir Path machine) throws IOException {
        TestStdio server = TestStdio.create(machine, Map.of(), "");
        Path file = server.stdio().serviceConfiguration();
        String configuration = Files.readString(cluster.node(1).data().resolveSibling("node.properties"));
        Files.createDirectories(file.getParent());
        Files.writeString(file, configuration);

        assertThat(server.run("cluster", "info")).as(server.stderr()).isZero();
        assertThat(server.stdout()).contains(cluster.clusterId());

        TestStdio meansLocal = TestStdio.create(machine, Map.of("RAFTLOG_DATA", "mistyped"), "");
        assertThat(meansLocal.run("cluster", "info")).isEqualTo(2);

        Files.writeString(file, configuration.replace(cluster.clusterId(), "another"));
        assertThat(server.run("cluster", "info")).isNotZero();
        assertThat(server.stderr()).contains("RL-2010");
    }

    @Test
    void aReplicationFactorIsReachedOrRefused() {
        create("single", 1);

        assertThat(run.run(onCluster("topic", "alter", "single", "-r", "1", "--wait")))
                .as(run.stderr())
                .isZero();
        assertThat(run.stdout()).contains("already has 1 replica");
        assertThat(run.run(onCluster("topic", "alter", "single", "-r", "3"))).isNotZero();
        assertThat(run.stderr()).contains("RL-1008", "start more nodes");
    }

    @Test
    void aRecordWithoutAnIntactCopyIsNamedByHealthAndSkippedByItsCommand() throws IOException {
        create("rotten", 1);
        for (String value : List.of("before", "this one rots", "after")) {
            assertThat(TestStdio.create(folder, Map.of(), value).run(onCluster("produce", "rotten")))
                    .isZero();
        }
        try (Stream<Path> files = Files.walk(cluster.node(1).data().resolve("partitions"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".log")).toList()) {
                int at = Files.readString(file, ISO_8859_1).indexOf("this one rots");
                if (at >= 0) {
                    try (var segment = new RandomAccessFile(file.toFile(), "rw")) {
                        segment.seek(at);
                        segment.write('T');
                    }
                }
            }
        }
        TestStdio consumer = TestStdio.create(folder, Map.of(), "");
        var consumed = CompletableFuture.supplyAsync(
                () -> consumer.run(onCluster("consume", "rotten", "--from", "start", "-n", "2")));

        await().atMost(DEADLINE).pollInterval(POLL).untilAsserted(() -> {
            TestStdio health = TestStdio.create(folder, Map.of(), "");
            assertThat(health.run(onCluster("cluster", "health"))).isNotZero();
            assertThat(health.stdout()).contains("raftlog partition skip rotten/0 --offsets 1 --apply");
        });
        assertThat(run.run(onCluster("partition", "skip", "rotten/0", "--offsets", "0-2")))
                .isZero();
        assertThat(run.stdout()).contains("would give up offset 1 of rotten/0");
        assertThat(consumed).isNotDone();
        assertThat(run.run(onCluster("partition", "skip", "rotten/0", "--offsets", "1", "--apply", "--yes")))
                .as(run.stderr())
                .isZero();

        assertThat(consumed).succeedsWithin(DEADLINE).isEqualTo(0);
        assertThat(consumer.stdout()).contains("before", "after").doesNotContain("one rots");
    }

    @Test
    void produceSendsAllRecordsDespiteABrokenPipe() {
        create("unread", 1);
        int records = 3000;
        String lines =
                IntStream.range(0, records).mapToObj(i -> "line " + i + "\n").collect(Collectors.joining());
        TestStdio input = TestStdio.create(folder, Map.of(), lines);

        int exit = Main.run(input.writingTo("Broken pipe"), onCluster("produce", "unread", "-o", "jsonl"));

        assertThat(exit).as(input.stderr()).isZero();
        assertThat(end("unread")).isEqualTo(records);
    }

    @Test
    void machinesThatAreSetUpTogetherGetDifferentIdsAndKeepThem(@TempDir Path machines) {
        List<String> hosts = List.of("rl4.invalid", "rl6.invalid", "rl4.invalid:9502", "rl4.invalid");
        List<Integer> ids = List.of(2, 3, 4, 2);

        for (int i = 0; i < hosts.size(); i++) {
            TestStdio machine = TestStdio.create(machines.resolve("m" + i), Map.of(), "");
            String setup = "setup --security-off --nodes 127.0.0.1 --cluster " + cluster.clusterId() + " --host "
                    + hosts.get(i);

            assertThat(machine.run(onCluster(setup.split(" "))))
                    .as(machine.stderr())
                    .isZero();
            assertThat(machine.stdout()).contains("node " + ids.get(i) + " of");
        }
        assertThat(stdoutOf("node", "add", "rl7.invalid")).contains("node.id=5\n");
        assertThat(stdoutOf("node", "add", "rl6.invalid")).contains("node.id=3\n");
    }

    @Test
    void produceReportsItsProgressWhenOutputFails() {
        create("full", 1);
        String lines = "a line\n".repeat(3000);
        TestStdio input = TestStdio.create(folder, Map.of(), lines);

        int exit = Main.run(input.writingTo("No space left on device"), onCluster("produce", "full", "-o", "jsonl"));

        assertThat(exit).isEqualTo(1);
        assertThat(input.stderr())
                .contains("No space left on device")
                .containsPattern("records were read and sent before the error");
    }

    @Test
    void anIdleConsumeExitsOnABrokenPipe() throws Exception {
        create("watched", 1);
        assertThat(TestStdio.create(folder, Map.of(), "one\n").run(onCluster("produce", "watched")))
                .isZero();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(List.of(onCluster("consume", "watched")));
        Process consume = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader head = consume.inputReader()) {
            assertThat(head.readLine()).isEqualTo("one");
        }

        assertThat(consume.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();

        assertThat(consume.exitValue()).isZero();
    }

    @Test
    void aCopiedTopicHasTheSameRecords() {
        create("original", 2);
        create("copy", 2);
        String records = """
                {"key":null,"value":"no key","partition":1,"timestamp":"2020-01-31T12:00:00.001Z"}
                {"key":"","value":"an empty key","partition":1}
                {"key":"k","value":null,"partition":0,"headers":[{"key":"h","value":null},{"key":"h","value":""}]}
                {"key":"k","value":"","partition":0}
                {"key":"/w==","keyEncoding":"base64","value":"AP8K","valueEncoding":"base64","partition":0}
                """;
        assertThat(TestStdio.create(folder, Map.of(), records)
                        .run(onCluster("produce", "original", "--input-format", "jsonl", "--keep-partitions")))
                .isZero();
        String original = consumed("original");

        TestStdio copying = TestStdio.create(folder, Map.of(), original);
        assertThat(copying.run(onCluster("produce", "copy", "--input-format", "jsonl", "--keep-partitions")))
                .as(copying.stderr())
                .isZero();

        assertThat(original.lines()).hasSize(5);
        assertThat(withoutTopicAndEpoch(consumed("copy")))
                .containsExactlyInAnyOrderElementsOf(withoutTopicAndEpoch(original));
        TestStdio careless = TestStdio.create(folder, Map.of(), original);
        assertThat(careless.run(onCluster("produce", "copy"))).isEqualTo(2);
        assertThat(careless.stderr()).contains("line 1 is a record as consume -o jsonl prints it");
    }

    @Test
    void consumeCountsOnlyMatchesAndAGroupCommitsWhatItFiltersOut() {
        create("numbers", 1);
        assertThat(TestStdio.create(folder, Map.of(), "1\n20\n3\n40\n5\n").run(onCluster("produce", "numbers")))
                .isZero();

        assertThat(printed("consume", "numbers", "-n", "2", "--where", "value>9"))
                .isEqualTo("20\n40\n");
        assertThat(printed("consume", "numbers", "-e", "--where", "-value>9", "--where=-3"))
                .isEqualTo("1\n5\n");
        assertThat(printed("consume", "numbers", "-e", "-g", "picky", "--where", "20"))
                .isEqualTo("20\n");
        assertThat(printed("consume", "numbers", "-e", "-g", "picky")).isEmpty();
        assertThat(run.run(onCluster("consume", "numbers", "--where", "total>9")))
                .isEqualTo(2);
        assertThat(run.stderr()).contains("/total");
    }

    private static String consumed(String topic) {
        return printed("consume", topic, "-e", "-o", "jsonl");
    }

    private static String printed(String... arguments) {
        TestStdio reading = TestStdio.create(folder, Map.of(), "");
        assertThat(reading.run(onCluster(arguments))).as(reading.stderr()).isZero();
        return reading.stdout();
    }

    /** Removes the fields in which a copy may differ: the topic name and the leader epoch. */
    private static List<String> withoutTopicAndEpoch(String records) {
        return records.lines()
                .map(line -> line.replaceAll("\"(topic\":\"[a-z]+\"|leaderEpoch\":\\d+),", ""))
                .toList();
    }

    @Test
    void aRefusedRecordIsReportedWithItsLine() {
        create("narrow", 1);
        assertThat(run.run(onCluster("topic", "alter", "narrow", "-c", "max.message.bytes=1024")))
                .as(run.stderr())
                .isZero();
        TestStdio input = TestStdio.create(folder, Map.of(), "a\nb\n" + "c".repeat(5_000) + "\nd\n");

        assertThat(input.run(onCluster("produce", "narrow"))).isEqualTo(1);

        assertThat(input.stderr())
                .contains("line 3: ")
                .contains("not written: line 3")
                .contains("the other lines up to ");
    }

    @Test
    void aNegativePartitionIsNotFound() {
        create("few", 2);

        TestStdio input = TestStdio.create(folder, Map.of(), "a line\n");

        assertThat(input.run(onCluster("produce", "few", "-p", "-1"))).isEqualTo(3);

        assertThat(input.stderr()).startsWith("RL-1005 topic \"few\" has partitions 0 to 1, not -1");
    }

    @Test
    void anUnknownNodeIsNotFound() {
        for (String verb : List.of("drain", "undrain", "remove", "maintenance")) {
            assertThat(run.run(onCluster("node", verb, "9", "--yes"))).as(verb).isEqualTo(3);
        }

        assertThat(run.stderr()).contains("RL-1020 there is no node 9").doesNotContain("RL-1001");
    }

    @Test
    void exitAtEndReturnsIfNoPartitionIsAssigned() {
        create("taken", 1);
        try (Member owner = new Member("crowd", "taken")) {
            owner.awaitPartitions(1);

            assertThat(run.run(onCluster("consume", "taken", "-g", "crowd", "-e")))
                    .isZero();

            assertThat(run.stdout()).isEmpty();
            assertThat(owner.partitions()).isEqualTo(1);
        }
    }

    @Test
    void exitAtEndWaitsForPartitionsThatOthersRevoke() {
        create("shared", 2);
        TestStdio input = TestStdio.create(folder, Map.of(), "0 a\n1 b\n");
        assertThat(input.run(onCluster("produce", "shared", "-f", "%p %v\\n"))).isZero();
        try (Member owner = new Member("pair", "shared")) {
            owner.awaitPartitions(2);

            assertThat(run.run(onCluster("consume", "shared", "-g", "pair", "-e")))
                    .isZero();

            assertThat(run.stdout()).matches("[ab]\n");
        }
    }

    @Test
    void groupDeleteHasADryRun() {
        create("read", 1);
        assertThat(run.run(onCluster("consume", "read", "-g", "kept", "-e"))).isZero();

        assertThat(run.run(onCluster("group", "delete", "kept", "--dry-run"))).isZero();
        assertThat(run.stdout()).startsWith("would delete group kept\n");
        assertThat(run.run(onCluster("group", "describe", "kept"))).isZero();

        assertThat(run.run(onCluster("group", "delete", "none", "--dry-run"))).isEqualTo(3);
    }

    @Test
    void aDryRunRefusesToDeleteAnActiveGroup() {
        create("used", 1);
        try (Member owner = new Member("busy", "used")) {
            owner.awaitPartitions(1);

            assertThat(run.run(onCluster("group", "delete", "busy", "--dry-run")))
                    .isEqualTo(1);
        }

        assertThat(run.stderr()).startsWith("RL-6008 ");
    }

    @Test
    void nodeUndrainHasADryRun() {
        assertThat(run.run(onCluster("node", "undrain", "1", "--dry-run", "-o", "jsonl")))
                .as(run.stderr())
                .isZero();

        assertThat(run.stdout())
                .isEqualTo("{\"node\":1,\"state\":\"active\",\"clusterId\":\"" + cluster.clusterId() + "\"}\n");
        assertThat(run.stderr()).isEmpty();
    }

    @Test
    void aMaintenanceIsListedUntilItEnds() {
        assertThat(run.run(onCluster("node", "maintenance", "1", "--for", "10m")))
                .as(run.stderr())
                .isZero();
        assertThat(stdoutOf("node", "list")).contains("active, maintenance until 2");

        assertThat(run.run(onCluster("node", "maintenance", "1", "--end"))).isZero();
        assertThat(stdoutOf("node", "list")).doesNotContain("maintenance");

        assertThat(run.run(onCluster("node", "maintenance", "1", "--for", "1000h")))
                .isNotZero();
        assertThat(run.stderr()).contains("30 days");
    }

    @Test
    void theListOfPartitionsSaysThatMovesArePaused() {
        assertThat(stdoutOf("cluster", "pause-moves")).contains("moves are paused");
        assertThat(run.run(onCluster("partition", "list", "--moving"))).isZero();
        assertThat(stdoutOf("cluster", "resume-moves")).contains("moves are resumed");

        assertThat(run.stdout() + run.stderr()).contains("raftlog cluster resume-moves");
    }

    @Test
    void aNewPartitionHasARaftGroupAndItsFirstElection() {
        create("elected", 1);

        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(stdoutOf("cluster", "raft", "elected"))
                        .matches("GROUP +TERM +STATE +NODE 1\nelected/0 +\\d+ +healthy +leader\n"));

        assertThat(stdoutOf("cluster", "raft", "-o", "jsonl"))
                .containsPattern("\"group\":\"metadata\",\"term\":\\d+,\"leader\":1");
        assertThat(stdoutOf("cluster", "elections")).containsPattern("elected/0 +\\d+ +1 +- +startup");
    }

    private String stdoutOf(String... command) {
        TestStdio own = TestStdio.create(folder, Map.of(), "");
        assertThat(own.run(onCluster(command))).as(own.stderr()).isZero();
        return own.stdout();
    }

    @Test
    void partitionCancelHasADryRun() {
        create("still", 1);

        assertThat(run.run(onCluster("partition", "cancel", "still/0", "--dry-run")))
                .isZero();
        assertThat(run.stdout()).startsWith("no move of still/0 is in progress\n");

        assertThat(run.run(onCluster("partition", "cancel", "still/1", "--dry-run")))
                .isEqualTo(3);
        assertThat(run.stderr()).startsWith("RL-1005 ");
    }

    @Test
    void topicCompactHasADryRun() {
        assertThat(run.run(onCluster("topic", "create", "keyed", "-p", "1", "-c", "cleanup.policy=compact")))
                .isZero();

        assertThat(run.run(onCluster("topic", "compact", "keyed", "--now", "--dry-run", "--wait")))
                .isZero();

        assertThat(run.stdout()).contains("would compact keyed below END (nothing changed yet)\n");
    }

    @Test
    void aDeletionNamesTheClusterInPromptAndResult() {
        create("doomed", 1);

        assertThat(run.run(onCluster("topic", "delete", "doomed"))).isEqualTo(2);
        assertThat(run.stderr()).contains("Cluster: " + cluster.clusterId());

        assertThat(run.run(onCluster("topic", "delete", "doomed", "--yes"))).isZero();
        assertThat(run.stdout()).isEqualTo("deleted doomed\ncluster: " + cluster.clusterId() + "\n");
    }

    @Test
    void logLinesCanBePrintedAsJson() {
        TestStdio here = TestStdio.create(folder, Map.of("RAFTLOG_DATA", "cluster"), "");

        assertThat(here.run("local", "logs", "1", "-n", "3", "-o", "json")).isZero();

        assertThat(here.stdout().lines())
                .isNotEmpty()
                .allSatisfy(line ->
                        assertThat(line).startsWith("{\"node\":1,\"line\":\"").endsWith("\"}"));
    }

    @Test
    void recordsAsYamlAreADocumentEach() {
        create("yaml", 1);
        TestStdio input = TestStdio.create(folder, Map.of(), "1\nno\n");
        assertThat(input.run(onCluster("produce", "yaml"))).isZero();

        assertThat(run.run(onCluster("consume", "yaml", "-e", "-o", "yaml"))).isZero();

        assertThat(run.stdout().split("---\n")).hasSize(3);
        assertThat(run.stdout()).contains("\nvalue: \"1\"\n").contains("\nvalue: \"no\"\n");
    }

    private static void create(String topic, int partitions) {
        client.admin()
                .createTopic(NewTopic.of(topic).withPartitions(partitions))
                .join();
    }

    private static long end(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer<byte[], byte[]> consumer =
                client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {
            return consumer.endOffsets(List.of(partition)).getOrDefault(partition, -1L);
        }
    }

    private static String[] onCluster(String... arguments) {
        return Stream.concat(Stream.of("-b", cluster.bootstrapServers()), Stream.of(arguments))
                .toArray(String[]::new);
    }

    /** A group member that polls without committing until it is closed. */
    private static final class Member implements AutoCloseable {
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final Thread thread;
        private volatile int partitions;

        Member(String group, String topic) {
            thread = new Thread(() -> read(group, topic), "member of " + group);
            thread.start();
        }

        private void read(String group, String topic) {
            try (Consumer<byte[], byte[]> consumer = client.consumer(Serdes.bytes(), Serdes.bytes())
                    .group(group)
                    .topics(topic)
                    .commitManually()
                    .build()) {
                while (!stopped.get()) {
                    consumer.poll(POLL);
                    partitions = consumer.assignment().size();
                }
            }
        }

        int partitions() {
            return partitions;
        }

        void awaitPartitions(int count) {
            await().atMost(DEADLINE).until(() -> partitions == count);
        }

        @Override
        public void close() {
            stopped.set(true);
            try {
                thread.join(DEADLINE.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
