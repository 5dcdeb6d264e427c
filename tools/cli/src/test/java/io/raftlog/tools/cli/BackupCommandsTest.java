package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.backup.Backup;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.internals.Crc32C;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

/** Tests backing up, deleting and restoring topics on a single-node cluster. */
@Timeout(value = 2, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Slow("starts a node process")
class BackupCommandsTest {
    private static final int FIRST_PORT = TestPorts.nextCluster();
    private static final String SESSION_TIMEOUT = "consumer.session.timeout.ms";

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(FIRST_PORT));
        cluster.start();
    }

    @AfterAll
    static void destroy() {
        cluster.destroy();
    }

    @Test
    void aDeletedTopicIsRestoredAsItWas() throws IOException {
        run(
                "topic",
                "create",
                "orders",
                "-p",
                "2",
                "-c",
                "retention.ms=-1",
                "-c",
                "message.timestamp.type=LogAppendTime");
        runWithInput("""
                {"key":null,"value":"no key","partition":1}
                {"key":"k","value":"trimmed","partition":0}
                {"key":"k","value":null,"partition":0,"headers":[{"key":"h","value":null},{"key":"h","value":""}]}
                {"key":"/w==","keyEncoding":"base64","value":"AP8K","valueEncoding":"base64","partition":0}
                """, "produce", "orders", "--input-format", "jsonl", "--keep-partitions");
        run("consume", "orders", "-g", "kitchen", "-n", "2");
        run("topic", "trim", "orders", "-p", "0", "--before", "1", "--apply", "--yes");
        String records = records();
        String topic = run("topic", "describe", "orders", "-o", "json")
                .replaceAll("(?m)^.*([Bb]ytes|Epoch|created|\"id\").*\n", "");
        String group = run("group", "describe", "kitchen");

        assertThat(run("backup", "--to", "backups", "--topic", "orders"))
                .contains("1 topic · 2 partitions", "offsets of 1 group");
        run("topic", "delete", "orders", "--yes");
        assertThat(run("restore", "backups"))
                .startsWith("plan (nothing changed yet)")
                .contains("--apply");
        assertThat(run("topic", "list")).doesNotContain("orders");
        assertThat(run("restore", "backups", "--apply")).startsWith("restored   1 topic");

        assertThat(records()).isEqualTo(records).hasLineCount(3);
        assertThat(run("topic", "describe", "orders", "-o", "json")
                        .replaceAll("(?m)^.*([Bb]ytes|Epoch|created|\"id\").*\n", ""))
                .isEqualTo(topic);
        assertThat(run("group", "describe", "kitchen")).isEqualTo(group);
        assertThat(refused("restore", "backups", "--apply"))
                .startsWith("RL-1003 topic orders exists on the cluster " + cluster.clusterId())
                .contains("raftlog topic delete orders");
        assertThat(run("restore", "backups", "--apply", "--continue")).startsWith("restored");
        assertThat(records()).isEqualTo(records);
    }

    @Test
    void onlyTheOwnerCanReadBackupsDataAndLogs() throws IOException {
        run("topic", "create", "salaries", "-p", "1");
        runWithInput("ann 100\n", "produce", "salaries");
        run("backup", "--to", "private", "-t", "salaries");

        // The node's directories are not walked in full, because their files come and go.
        List<Path> paths = new ArrayList<>();
        for (Path root :
                List.of(folder.resolve("private"), cluster.node(1).logFile().resolveSibling(""))) {
            try (Stream<Path> files = Files.walk(root)) {
                paths.addAll(files.toList());
            }
        }
        Stream.of("", "..", "../..", "raft", "partitions", "metadata", "node.identity", "../node.properties")
                .forEach(name -> paths.add(cluster.node(1).data().resolve(name)));
        assertThat(paths)
                .allSatisfy(path -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .as(path.toString())
                        .endsWith("------"));
        run("topic", "delete", "salaries", "--yes");
    }

    @Test
    void aRestoredTopicKeepsTheRetentionThatItInherited() {
        run("topic", "create", "heirs", "-p", "1");
        try {
            assertThat(run("topic", "defaults", "-c", "log.retention.ms=-1")).startsWith("retention.ms=-1\n");
            run("backup", "--to", "heirs", "-t", "heirs");
        } finally {
            run("topic", "defaults", "--unset", "retention.ms");
        }
        run("topic", "delete", "heirs", "--yes");

        try {
            run("topic", "defaults", "-c", "cleanup.policy=compact");
            run("restore", "heirs", "--apply");
        } finally {
            run("topic", "defaults", "--unset", "cleanup.policy");
        }

        assertThat(run("topic", "describe", "heirs")).contains("retention.ms=-1", "cleanup.policy=delete");
    }

    @Test
    void largeBatchesInTheTopicsCodecAreRestored() throws IOException {
        run("topic", "create", "scans", "-p", "1", "-c", "compression.type=lz4", "-c", "max.message.bytes=16777216");
        byte[] noise = new byte[7_500_000];
        new Random(1).nextBytes(noise);
        String lines = "a".repeat(5_000_000) + "\n" + Base64.getEncoder().encodeToString(noise) + "\n";
        runWithInput(lines, "produce", "scans");

        run("backup", "--to", "scans", "-t", "scans");
        run("topic", "delete", "scans", "--yes");
        run("restore", "scans", "--apply");

        assertThat(Files.size(only(Path.of("scans"), "00000000000000000000.log")))
                .as("the first record is compressed")
                .isBetween(10_000_000L, 10_100_000L);
        assertThat(run("consume", "scans", "-e").equals(lines))
                .as("the same records")
                .isTrue();
    }

    @LongRunning("a second node, and several restores")
    @Test
    void refusedTopicsDoNotStopTheOthersAndAreRestoredWithAnotherNameOrSetting() throws IOException {
        List<String> topics = List.of("named", "plain", "tuned");
        run("topic", "create", "named", "-p", "1");
        run("topic", "create", "plain", "-p", "1");
        run("topic", "create", "tuned", "-p", "1", "-c", "retention.ms=777777777");
        for (String topic : topics) {
            runWithInput("a\nb\n", "produce", topic);
            run("consume", topic, "-g", "audit", "-n", "1");
        }
        run("backup", "--to", "refused", "-t", String.join(",", topics));
        topics.forEach(topic -> run("topic", "delete", topic, "--yes"));
        Path manifest = withoutChecksum(only(Path.of("refused"), "backup.json"));
        Files.writeString(
                manifest,
                Files.readString(manifest)
                        .replace("\"777777777\"", "\"-7\"")
                        .replace("\"named\"", "\"__consumer_offsets\""));
        Path named = only(Path.of("refused"), "named");
        Files.move(named, named.resolveSibling("__consumer_offsets"));

        assertThat(refused("restore", "refused")).contains("is reserved", "--rename", "retention.ms", "--config");
        assertThat(run("topic", "list")).doesNotContain("plain");
        assertThat(refused("restore", "refused", "--apply")).contains("is reserved", "retention.ms", "--continue");
        assertThat(run("consume", "plain", "-g", "audit", "-e")).isEqualTo("b\n");

        assertThat(refused("restore", "refused", "--rename", "tuned=plain")).contains("two topics", "plain");
        assertThat(refused("restore", "refused", "--rename", "none=other")).contains("has no topic none");
        run("restore", "refused", "--apply", "--continue", "--rename=__consumer_offsets=named", "-cretention.ms=-1");
        for (String topic : topics) {
            assertThat(run("consume", topic, "-g", "audit", "-e")).isEqualTo(topic.equals("plain") ? "" : "b\n");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 5})
    void foreignRecordsAreNotTakenForRestoredOnes(int foreign) {
        String topic = "foreign" + foreign;
        run("topic", "create", topic, "-p", "1");
        runWithInput("a\nb\nc\n", "produce", topic);
        run("backup", "--to", topic, "-t", topic);
        run("topic", "delete", topic, "--yes");
        run("topic", "create", topic, "-p", "1");
        runWithInput("x\n".repeat(foreign), "produce", topic);

        assertThat(refused("restore", topic, "--apply", "--continue")).contains(topic + "/0 stopped at offset");

        assertThat(run("consume", topic, "-e")).isEqualTo("x\n".repeat(foreign));
    }

    @Test
    void theBackupOfAStandbyIsRestoredOnItsSource() {
        run("topic", "create", "standby", "-p", "1");
        runWithInput("a\n", "produce", "standby");
        run("topic", "alter", "standby", "-c", "mirror.source=" + cluster.clusterId() + "/original");
        run("backup", "--to", "standby", "-t", "standby");

        run("restore", "standby", "--rename", "standby=rescued", "--apply");

        runWithInput("b\n", "produce", "rescued");
        assertThat(run("consume", "rescued", "-e")).isEqualTo("a\nb\n");
    }

    @Test
    void anInvalidBatchStopsOnlyItsPartitionAndIsSkippedOnRequest() throws IOException {
        run("topic", "create", "broken", "-p", "1");
        run("topic", "create", "whole", "-p", "1");
        List.of("a\n", "b\n", "c\n").forEach(line -> runWithInput(line, "produce", "broken"));
        runWithInput("a\n", "produce", "whole");
        run("backup", "--to", "invalid", "-t", "broken,whole");
        run("topic", "delete", "broken", "--yes");
        run("topic", "delete", "whole", "--yes");
        Path file = only(Path.of("invalid"), "broken/0/00000000000000000000.log");
        claimGzipInSecondOfThreeBatches(file, withoutChecksum(only(Path.of("invalid"), "backup.json")));
        String batch = "the batch with offsets 1 to 1 is invalid";

        assertThat(refused("backup", "--verify", "invalid")).contains(file + ": " + batch, "--skip-invalid-batches");
        assertThat(refused("restore", "invalid", "--apply"))
                .contains("broken/0 stopped at offset 1: " + batch, "--skip-invalid-batches");
        assertThat(run("consume", "whole", "-e")).isEqualTo("a\n");
        assertThat(run("consume", "broken", "-e")).isEqualTo("a\n");
        // The restore continues with its own backup, and not with this newer one.
        run("backup", "--to", "invalid", "-t", "whole");

        TestStdio command = TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), "");
        assertThat(command.run("restore", "invalid", "--apply", "--continue", "--skip-invalid-batches"))
                .isZero();
        assertThat(command.stderr()).contains("skipped " + batch);
        assertThat(run("consume", "broken", "-e", "-o", "jsonl"))
                .hasLineCount(2)
                .contains("\"offset\":0", "\"offset\":2");
    }

    @Test
    void settingsOfGroupsAreRestoredUnlessTheGroupHasSome() throws Exception {
        run("topic", "create", "timed", "-p", "1");
        runWithInput("a\n", "produce", "timed");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafkaServers()))) {
            for (String group : List.of("lost", "changed", "odd")) {
                run("consume", "timed", "-g", group, "-n", "1");
                alterSessionTimeout(admin, group, OpType.SET, group.equals("odd") ? "51111" : "50000");
            }
            run("backup", "--to", "timed", "-t", "timed");
            run("topic", "delete", "timed", "--yes");
            alterSessionTimeout(admin, "lost", OpType.DELETE, "");
            alterSessionTimeout(admin, "odd", OpType.DELETE, "");
            alterSessionTimeout(admin, "changed", OpType.SET, "55000");
            Path manifest = withoutChecksum(only(Path.of("timed"), "backup.json"));
            Files.writeString(manifest, Files.readString(manifest).replace("\"51111\"", "\"1\""));

            assertThat(refused("restore", "timed", "--apply")).contains("settings of group \"odd\"", SESSION_TIMEOUT);

            assertThat(sessionTimeout(admin, "lost")).isEqualTo("50000");
            assertThat(sessionTimeout(admin, "changed")).isEqualTo("55000");
            assertThat(sessionTimeout(admin, "odd")).isEqualTo("45000");

            ObjectNode withoutSettings = (ObjectNode) Json.read(Files.readAllBytes(manifest));
            assertThat(withoutSettings.remove("groupConfigs")).isNotNull();
            Files.writeString(manifest, withoutSettings.toString());
            assertThat(run("restore", "timed", "--apply", "--continue")).startsWith("restored");
        }
    }

    @Test
    void aFlippedBitInACommittedOffsetIsRefusedAndABackupWithoutAChecksumSaysSo() throws IOException {
        run("topic", "create", "flipped", "-p", "1");
        runWithInput("a\nb\n", "produce", "flipped");
        run("consume", "flipped", "-g", "reader", "-n", "1");
        run("backup", "--to", "flipped", "-t", "flipped");
        Path manifest = only(Path.of("flipped"), "backup.json");
        String damaged = "raftlog: " + manifest + " is damaged: it does not match its checksum";

        Files.writeString(manifest, Files.readString(manifest).replace("\"offset\": 1", "\"offset\": 5"));
        assertThat(refused("backup", "--verify", "flipped")).startsWith(damaged);
        assertThat(refused("restore", "flipped", "--rename", "flipped=other")).startsWith(damaged);

        withoutChecksum(manifest);
        for (String line : List.of("backup --verify flipped", "restore flipped --rename flipped=other")) {
            TestStdio command = TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), "");
            assertThat(command.run(line.split(" "))).isZero();
            assertThat(command.stderr()).contains("its manifest has no checksum");
        }
    }

    /** Rewrites a manifest as one of 0.10.0, which can be edited. */
    private static Path withoutChecksum(Path manifest) throws IOException {
        ObjectNode fields = (ObjectNode) Json.read(Files.readAllBytes(manifest));
        return Files.writeString(manifest, Json.indented(fields.remove(List.of("checksum", "coverage"))));
    }

    private static void alterSessionTimeout(Admin admin, String group, OpType type, String value) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, group),
                        List.of(new AlterConfigOp(new ConfigEntry(SESSION_TIMEOUT, value), type))))
                .all()
                .get();
    }

    private static String sessionTimeout(Admin admin, String group) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        return admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .values()
                .iterator()
                .next()
                .get(SESSION_TIMEOUT)
                .value();
    }

    /** Marks an uncompressed batch as gzip. All checksums stay valid, as if a producer had sent the batch like this. */
    private static void claimGzipInSecondOfThreeBatches(Path file, Path manifest) throws IOException {
        int crcAt = 17;
        int attributesAt = 21;
        byte[] bytes = Files.readAllBytes(file);
        long before = Crc32C.compute(bytes, 0, bytes.length);
        int size = bytes.length / 3;
        ByteBuffer.wrap(bytes).putShort(size + attributesAt, (short) 1).putInt(size + crcAt, (int)
                Crc32C.compute(bytes, size + attributesAt, size - attributesAt));
        Files.write(file, bytes);
        Files.writeString(
                manifest,
                Files.readString(manifest).replace(": " + before, ": " + Crc32C.compute(bytes, 0, bytes.length)));
    }

    private static String records() {
        return run("consume", "orders", "-e", "-o", "jsonl")
                .replaceAll("\"leaderEpoch\":\\d+,", "")
                .lines()
                .sorted()
                .reduce("", (all, line) -> all + line + "\n");
    }

    @Test
    void aBackupWaitsForAnOpenTransaction() throws Exception {
        run("topic", "create", "paid", "-p", "1");
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", "till", "linger.ms", "0");
        CompletableFuture<String> backup;
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("paid", "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("paid", "open")).get();
            runWithInput("acknowledged behind it\n", "produce", "paid");

            backup = CompletableFuture.supplyAsync(() -> run("backup", "--to", "waiting", "-t", "paid"));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> Files.exists(folder.resolve("waiting"))
                            && !files("waiting", "0").isEmpty());
            assertThat(backup).isNotDone();
            producer.commitTransaction();
        }
        assertThat(backup.get()).contains("2 records");
        assertThat(run("backup", "--verify", "waiting")).startsWith("valid");
    }

    @LongRunning("waits for a compaction")
    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact"})
    void transactionsAndCompactionMakeNoOtherHistory(String policy) throws Exception {
        String topic = "ledger-" + policy;
        run("topic", "create", topic, "-p", "1", "-c", "cleanup.policy=" + policy);
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", topic, "linger.ms", "1000");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int round = 0; round < 2; round++) {
                for (boolean commits : List.of(true, false, true)) {
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>(topic, "replaced", "value"));
                    producer.send(new ProducerRecord<>(topic, "kept" + round, "value"));
                    producer.send(new ProducerRecord<>(topic, "deleted" + round, null));
                    producer.flush();
                    if (commits) {
                        producer.commitTransaction();
                    } else {
                        producer.abortTransaction();
                    }
                }
                if (round == 1 && policy.equals("compact")) {
                    run("topic", "compact", topic, "--now", "--wait", "1m");
                }
                TestStdio command =
                        TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), "");

                assertThat(command.run("backup", "--to", topic, "-t", topic, "--keep", "1"))
                        .isZero();

                assertThat(command.stderr()).doesNotContain("another history");
                assertThat(files(topic, "backup.json")).hasSize(1);
            }
        }
    }

    @Test
    void keepFreesTheBackupOfADeletedTopicAndNoOtherTopicCountsAsDeleted() throws IOException {
        run("topic", "create", "again", "-p", "1");
        run("backup", "--to", "again", "-t", "again");
        Path deleted = files("again", "backup.json").getFirst();
        run("topic", "delete", "again", "--yes");
        run("topic", "create", "again", "-p", "1");

        run("backup", "--to", "again", "-t", "again", "--keep", "1");

        assertThat(deleted).doesNotExist();
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            Copies copies = client.admin().copies();
            UUID live = copies.topics().join().getFirst().id();
            assertThat(copies.deletedAmong(Set.of(live, UUID.randomUUID())).join())
                    .isEmpty();
        }
    }

    @Test
    void aBackupThatFailsLeavesNothingUnfinishedAndTheNextOneSucceeds() throws Exception {
        run("topic", "create", "large", "-p", "2");
        runWithInput("a\nb\nc\nd\n", "produce", "large");
        Backup.Listener full = new Backup.Listener() {
            @Override
            public void onRead(int bytes) {
                throw new UncheckedIOException(new IOException("No space left on device"));
            }

            @Override
            public void warn(String line) {}
        };
        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            assertThatThrownBy(() -> Backup.of(
                            client, BackupStore.inFolder(folder.resolve("full")), Set.of("large"), true, full))
                    .hasMessageContaining("No space left");
        }
        assertThat(files("full", "00000000000000000000.log")).isEmpty();

        assertThat(run("backup", "--to", "full", "-t", "large")).contains("4 records");
        assertThat(files("full", "backup.json")).hasSize(1);
    }

    @Test
    void aPathAsTheNameOfATopicWritesNothingOutsideTheBackup() throws IOException {
        run("topic", "create", "forged", "-p", "1");
        runWithInput("a\n", "produce", "forged");
        Path victim = folder.resolve("victim");
        Backup.Listener silent = new Backup.Listener() {
            @Override
            public void onRead(int bytes) {}

            @Override
            public void warn(String line) {}
        };

        try (RaftlogClient client = RaftlogClient.connect(cluster.bootstrapServers())) {
            Topic real = client.admin().copies().topics().join().stream()
                    .filter(topic -> topic.name().equals("forged"))
                    .findFirst()
                    .orElseThrow();
            for (String name : List.of(victim.toString(), "../../../victim")) {
                var forged = new Topic(name, real.id(), 1, real.partitions(), Map.of(), Map.of(), real.createdAt());
                Copies copies = returning(
                        Copies.class,
                        client.admin().copies(),
                        "topics",
                        CompletableFuture.completedFuture(List.of(forged)));
                var admin = returning(io.raftlog.client.admin.Admin.class, client.admin(), "copies", copies);
                RaftlogClient deceived = returning(RaftlogClient.class, client, "admin", admin);

                assertThatThrownBy(() -> Backup.of(
                                deceived, BackupStore.inFolder(folder.resolve("deceived")), Set.of(), true, silent))
                        .hasMessageContaining("is not a valid name");
            }
        }

        assertThat(victim).doesNotExist();
        run("topic", "delete", "forged", "--yes");
    }

    /** Returns a proxy of the object in which one method returns the given result. */
    private static <T> T returning(Class<T> type, T object, String method, Object result) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, called, arguments) ->
                        called.getName().equals(method) ? result : called.invoke(object, arguments)));
    }

    @Test
    void aDamagedBackupIsRefusedBeforeAnythingIsChanged() throws IOException {
        run("topic", "create", "fragile", "-p", "1");
        runWithInput("a\nb\n", "produce", "fragile");
        run("backup", "--to", "damaged", "-t", "fragile");
        assertThat(run("backup", "--verify", "damaged")).startsWith("valid   1 topic · 1 partition · 2 records");
        Path file = only(folder.resolve("damaged"), "00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(file);

        bytes[3] ^= 1;
        Files.write(file, bytes);
        assertThat(refused("backup", "--verify", "damaged")).startsWith("raftlog: " + file + " is damaged: ");

        Files.write(file, new byte[7]);
        assertThat(refused("restore", "damaged")).startsWith("raftlog: " + file + " has 7 bytes, not " + bytes.length);

        Files.delete(file);
        assertThat(refused("restore", "damaged")).startsWith("raftlog: " + file + " is missing");

        Path manifest = only(folder.resolve("damaged"), "backup.json");
        Files.writeString(manifest, "{\"format\":1");
        assertThat(refused("restore", "damaged")).startsWith("raftlog: " + manifest + " is damaged: it is not");
    }

    @Test
    void invalidPathsAndTopicsAreReported() throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "");
        Files.createDirectory(folder.resolve("empty"));

        assertThat(refused("backup", "--to", "file")).startsWith("raftlog: cannot write the backup to " + file + ": ");
        assertThat(refused("backup", "--to", "new", "-t", "none")).startsWith("RL-1004 topic \"none\" does not exist");
        assertThat(refused("restore", "empty"))
                .startsWith("raftlog: there is no complete backup in " + folder.resolve("empty"));
        assertThat(refused("restore", "absent")).startsWith("raftlog: there is no folder " + folder.resolve("absent"));
    }

    private static Path only(Path below, String name) throws IOException {
        List<Path> found = files(below.toString(), name);
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    private static List<Path> files(String below, String name) throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve(below))) {
            return files.filter(each -> each.endsWith(name)).toList();
        }
    }

    private static String run(String... arguments) {
        return runWithInput("", arguments);
    }

    private static String runWithInput(String input, String... arguments) {
        TestStdio command = TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), input);
        assertThat(command.run(arguments)).as(command.stderr()).isZero();
        return command.stdout();
    }

    /** Runs a command that must fail, and returns its standard error. */
    private static String refused(String... arguments) {
        TestStdio command = TestStdio.create(folder, Map.of("RAFTLOG_BOOTSTRAP", cluster.bootstrapServers()), "");
        assertThat(command.run(arguments)).as(command.stdout()).isNotZero();
        return command.stderr();
    }
}
