package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors a real Kafka. Each test has topics of its own there. */
@Slow("a Kafka broker")
@RaftlogCluster(nodes = 4)
class MirrorTest {
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    private static final int KEYS = 10;

    @TempDir
    static Path folder;

    private static KafkaBroker broker;
    private static KafkaClients kafka;

    private Admin admin;
    private KafkaClients raftlog;
    private Commands commands;

    @BeforeAll
    static void startKafka() throws IOException {
        broker = new KafkaBroker(
                folder.resolve("kafka"), Map.of("log.retention.ms", "-1", "log.cleaner.backoff.ms", "200"));
        kafka = new KafkaClients(broker.address());
    }

    @AfterAll
    static void stopKafka() {
        broker.close();
    }

    @BeforeEach
    void connect(ClusterControl cluster) {
        admin = kafka.admin();
        raftlog = new KafkaClients(cluster.kafkaServers());
        commands = new Commands(folder, cluster.bootstrapServers());
    }

    @AfterEach
    void disconnect() {
        commands.close();
        admin.close();
    }

    @Test
    void aConsumerGetsTheSameRecordsAtTheSameOffsetsWhileTwoMirrorsRaceAndAfterThePromotion() throws Exception {
        create("codecs", 2, Map.of());
        create("stamped", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        create("payments", 2, Map.of());
        create(
                "compacted",
                1,
                Map.of("cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0"));
        for (String codec : CODECS) {
            write("codecs", 200, Map.of("compression.type", codec));
        }
        write("stamped", 50, Map.of());
        writeTransactions("payments");
        await().atMost(KafkaClients.DEADLINE).until(() -> {
            write("compacted", 20, Map.of());
            return kafka.readCommitted("compacted").get(0).offset() > 0;
        });
        trim("codecs", 7);
        var committed = Map.of(new TopicPartition("payments", 1), new OffsetAndMetadata(9, Optional.of(0), "a note"));
        admin.alterConsumerGroupOffsets("audit", committed).all().get();
        admin.alterShareGroupOffsets("workers", Map.of(new TopicPartition("payments", 1), 4L))
                .all()
                .get();
        String topics = from("codecs,stamped,payments,compacted");

        Commands.Command first = commands.start("mirror --apply" + topics).awaitOutput("in sync");
        commands.start("mirror --apply" + topics).awaitOutput("in sync");
        admin.createPartitions(Map.of("stamped", NewPartitions.increaseTo(2)))
                .all()
                .get();
        kafka.awaitLeaders("stamped");
        write("stamped", 50, Map.of());
        writeTransactions("payments");
        first.kill();
        writeTransactions("payments");

        // The quiet period passes during the checks, which the promotion of one topic does not affect.
        Commands.Command promotion = commands.start("mirror promote --apply" + from("payments"));
        assertThat(commands.run("mirror compare" + topics)).startsWith("equal");
        for (String topic : List.of("codecs", "stamped", "payments")) {
            assertThat(raftlog.rows(topic)).as(topic).isNotEmpty().isEqualTo(kafka.rows(topic));
        }
        List<String> compacted = kafka.rows("compacted");
        assertThat(raftlog.rows("compacted")).containsAll(compacted.subList(compacted.size() - KEYS, compacted.size()));
        assertThat(commands.run("topic describe codecs")).containsPattern("retention.ms\\W+-1");
        try (Admin target = raftlog.admin();
                KafkaProducer<String, String> producer = raftlog.producer()) {
            assertThat(target.listConsumerGroupOffsets("audit")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .containsExactly(Map.entry(new TopicPartition("payments", 1), new OffsetAndMetadata(9, "a note")));
            assertThat(target.listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()))
                            .partitionsToOffsetInfo("workers")
                            .get()
                            .values())
                    .map(SharePartitionOffsetInfo::startOffset)
                    .containsExactly(4L);
            assertThatThrownBy(producer.send(new ProducerRecord<>("codecs", "foreign"))::get)
                    .hasCauseInstanceOf(PolicyViolationException.class)
                    .hasMessageContaining("raftlog mirror promote");
        }

        assertThat(promotion.exitCode()).as(promotion.printed()).isZero();
        var payments = new TopicPartition("payments", 1);
        long end = admin.listOffsets(Map.of(payments, OffsetSpec.latest()))
                .partitionResult(payments)
                .get()
                .offset();
        assertThat(promotion.printed()).contains("promoted 1 topic").containsPattern("payments +\\d+ " + end + "\n");
        assertThat(raftlog.rows("payments")).isEqualTo(kafka.rows("payments"));
        try (KafkaProducer<String, String> producer = raftlog.producer()) {
            assertThat(producer.send(new ProducerRecord<>("payments", 1, "key", "mine"))
                            .get()
                            .offset())
                    .isEqualTo(end);
        }
    }

    @Test
    @LongRunning("promotions wait for a quiet source")
    void aTopicIsPromotedOnlyWithAllThatItsSourceHas() throws Exception {
        create("busy", 1, Map.of());
        create("later", 1, Map.of());
        Commands.Command mirror =
                commands.start("mirror --apply" + from("busy,later")).awaitOutput("in sync");
        try (KafkaProducer<String, String> open = kafka.producer(Map.of("transactional.id", "open"))) {
            open.initTransactions();
            open.beginTransaction();
            open.send(new ProducerRecord<>("busy", "pending")).get();
            assertThat(commands.fail("mirror promote --apply" + from("busy"))).contains("a transaction is open");
            open.commitTransaction();
        }
        kafka.readCommitted("busy");

        var busy = new TopicPartition("busy", 0);
        admin.alterConsumerGroupOffsets("rewound", Map.of(busy, new OffsetAndMetadata(0)))
                .all()
                .get();
        admin.alterConsumerGroupOffsets("reset", Map.of(busy, new OffsetAndMetadata(2)))
                .all()
                .get();
        assertThat(commands.run("mirror compare" + from("busy"))).startsWith("equal");
        try (Admin target = raftlog.admin()) {
            target.alterConsumerGroupOffsets("rewound", Map.of(busy, new OffsetAndMetadata(1)))
                    .all()
                    .get();
        }

        try (var consumer = new KafkaConsumer<>(
                kafka.with(Map.of("group.id", "rewound", "enable.auto.commit", false)),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.subscribe(List.of("busy"));
            await().pollInSameThread()
                    .atMost(KafkaClients.DEADLINE)
                    .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
            assertThat(commands.fail("mirror compare" + from("busy"))).contains("it consumes on both sides");
        }

        mirror.kill();
        admin.alterConsumerGroupOffsets("reset", Map.of(busy, new OffsetAndMetadata(0)))
                .all()
                .get();
        assertThat(commands.fail("mirror compare" + from("busy"))).contains("1 difference", "group \"reset\"");

        assertThat(commands.run("mirror promote --apply" + from("busy")))
                .containsPattern("busy +2\n")
                .containsPattern("group \"rewound\" keeps offset 1 of busy.0 on the target, where the source has 0")
                .contains("raftlog group reset-offsets rewound --topic busy:0 --to 0 --apply")
                .doesNotContain("\"reset\"");

        try (KafkaProducer<String, String> producer = raftlog.producer()) {
            assertThat(producer.send(new ProducerRecord<>("busy", "mine")).get().offset())
                    .isEqualTo(2);
            assertThatThrownBy(producer.send(new ProducerRecord<>("later", "mine"))::get)
                    .hasCauseInstanceOf(PolicyViolationException.class);
        }
        write("busy", 1, Map.of());
        commands.start("mirror --apply" + from("busy,later"))
                .awaitOutput("busy/0 is promoted, but the source has records from offset 2 on");
    }

    @LongRunning("a further mirror of the Kafka broker")
    @Test
    void anAdoptionNamesWhatItsTableLacksAndWhatAReplayWouldHarm() throws Exception {
        create("w-users", 1, Map.of("cleanup.policy", "compact"));
        create("w-grown", 1, Map.of());
        commands.run("topic create w-users -p 1 -c cleanup.policy=compact");
        commands.run("topic create w-grown -p 2");
        commands.run("topic create w-new -p 1");
        Path tails = Files.createTempDirectory(folder, "tails");
        Files.createFile(tails.resolve("w-users-0-7-0a1b2c3d.jsonl"));

        Commands.Command adoption = commands.start("mirror --apply --adopt --partial --save-to " + tails + from("w-*"))
                .awaitOutput("in sync");

        assertThat(adoption.printed())
                .containsPattern("their records are only here: w-new\n")
                .containsPattern("earlier runs .*: w-users-0-7-0a1b2c3d.jsonl\n")
                .containsPattern("a replay replaces .*: w-users\n")
                .contains("w-grown: it has 2 partitions here")
                .doesNotContain("topic delete");
        adoption.kill();
    }

    @Test
    @LongRunning("restarts of the broker")
    void badInputStopsOnePartitionAndTheTargetKeepsWhatItHas() throws Exception {
        List<String> bad = List.of("trimmed", "recreated", "truncated", "rewritten", "rotten");
        for (String topic : Stream.concat(bad.stream(), Stream.of("sound")).toList()) {
            create(topic, 1, Map.of());
            write(topic, 10, Map.of());
        }
        long firstBatches = Files.size(segment("truncated"));
        long beforeRewrite = Files.size(segment("rewritten"));
        write("truncated", 10, Map.of());
        write("rewritten", 10, Map.of());
        String topics = from(String.join(",", bad) + ",sound");
        commands.start("mirror --apply" + topics).awaitOutput("in sync").kill();
        Map<String, List<String>> before = bad.stream().collect(Collectors.toMap(topic -> topic, raftlog::rows));

        write("trimmed", 10, Map.of());
        trim("trimmed", 15);
        admin.deleteTopics(List.of("recreated")).all().get();
        create("recreated", 1, Map.of());
        write("recreated", 30, Map.of());
        broker.restart(() -> {
            truncate("truncated", firstBatches);
            truncate("rewritten", beforeRewrite);
        });
        write("rewritten", 30, Map.of());
        write("rotten", 1, Map.of());
        long lastByte = Files.size(segment("rotten")) - 1;
        write("rotten", 5, Map.of());
        try (FileChannel file = FileChannel.open(segment("rotten"), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {'?'}), lastByte);
        }
        write("sound", 10, Map.of());

        Commands.Command mirror = commands.start("mirror --apply" + topics).awaitOutput("5 stopped");
        await().atMost(KafkaClients.DEADLINE)
                .pollInSameThread()
                .untilAsserted(() -> assertThat(commands.fail("mirror status"))
                        .containsPattern("sound +following")
                        .containsPattern("trimmed/0 stopped at offset 10: .*deleted the offsets 10 to 14.*--accept-gap")
                        .containsPattern("recreated/0 stopped at offset 10: .*deleted and created again")
                        .containsPattern("truncated/0 stopped at offset 10: the source ends there.*--adopt")
                        .containsPattern("rewritten/0 stopped at offset 1\\d: .*different records.*--adopt")
                        .containsPattern("rotten/0 stopped at offset 10: .*checksum.*--skip-invalid-batches"));
        assertThat(raftlog.rows("sound")).hasSize(20);
        bad.forEach(topic -> assertThat(raftlog.rows(topic)).as(topic).isEqualTo(before.get(topic)));
        mirror.kill();

        commands.start("mirror --apply --accept-gap --skip-invalid-batches" + from("trimmed,rotten"))
                .awaitOutput("in sync")
                .awaitOutput("rotten/0: skipped the batch with offsets 10 to 10")
                .awaitOutput("trimmed/0: the source has deleted the offsets 10 to 14");
        assertThat(raftlog.rows("trimmed")).isEqualTo(kafka.rows("trimmed"));
        assertThat(raftlog.readCommitted("rotten"))
                .map(ConsumerRecord::offset)
                .hasSize(15)
                .doesNotContain(10L);

        Commands.Command adoption = commands.start("mirror --apply --adopt" + from("truncated,rewritten"))
                .awaitOutput("rewritten-0-10-", "truncated-0-10-", "in sync");
        assertThat(adoption.printed()).doesNotContain("compaction or retention");
        assertThat(commands.run("mirror compare" + from("truncated,rewritten"))).startsWith("equal");
    }

    @Test
    @LongRunning("a batch of 17 MiB")
    void aBatchAboveTheLimitStopsItsPartition() throws Exception {
        create("huge", 1, Map.of("max.message.bytes", "20000000"));
        write("huge", 3, Map.of());
        try (KafkaProducer<String, String> producer = kafka.producer(Map.of("max.request.size", 20_000_000))) {
            producer.send(new ProducerRecord<>("huge", "x".repeat(17 << 20))).get();
        }
        write("huge", 3, Map.of());

        commands.start("mirror --apply" + from("huge"))
                .awaitOutput("huge/0 stopped at offset 3", "--skip-invalid-batches")
                .kill();
        commands.start("mirror --apply --skip-invalid-batches" + from("huge")).awaitOutput("in sync");

        assertThat(raftlog.readCommitted("huge")).map(ConsumerRecord::offset).containsExactly(0L, 1L, 2L, 4L, 5L, 6L);
    }

    @Test
    @LongRunning("a restart of the broker, and 466 segments")
    void aLogMayBeginAtAnyOffset() throws Exception {
        create("old", 1, Map.of());
        broker.restart(() -> {
            try (Stream<Path> files = Files.list(segment("old").getParent())) {
                for (Path file : files.filter(each -> !each.endsWith("partition.metadata"))
                        .toList()) {
                    Files.delete(file);
                }
            }
            Files.createFile(segment("old").resolveSibling("%020d.log".formatted(1_000_000_000_000L)));
        });
        write("old", 10, Map.of());

        commands.start("mirror --apply" + from("old")).awaitOutput("in sync");

        assertThat(commands.run("mirror compare" + from("old"))).startsWith("equal");
        assertThat(raftlog.readCommitted("old").get(0).offset()).isEqualTo(1_000_000_000_000L);
    }

    @Test
    void compareFindsOneAlteredRecord() throws Exception {
        create("altered", 1, Map.of());
        write("altered", 500, Map.of());
        commands.start("mirror --apply" + from("altered"))
                .awaitOutput("in sync")
                .kill();

        byte[] log = Files.readAllBytes(segment("altered"));
        log[new String(log, ISO_8859_1).indexOf("value 123 ")] = 'V';
        int position = 0;
        for (var batch : MemoryRecords.readableRecords(ByteBuffer.wrap(log)).batches()) {
            int crcAt = position + DefaultRecordBatch.CRC_OFFSET;
            position += batch.sizeInBytes();
            var crc = new CRC32C();
            crc.update(log, crcAt + Integer.BYTES, position - crcAt - Integer.BYTES);
            ByteBuffer.wrap(log).putInt(crcAt, (int) crc.getValue());
        }
        Files.write(segment("altered"), log, StandardOpenOption.WRITE);

        assertThat(commands.fail("mirror compare" + from("altered")))
                .contains("1 difference", "altered/0", "offset 123");
    }

    @Test
    @LongRunning("several commands")
    void thePlanRefusesAForeignTopicAndTheTargetAsItsOwnSource() throws Exception {
        create("taken", 1, Map.of());
        create("odd", 1, Map.of("preallocate", "true", "max.message.bytes", "100000000"));
        commands.run("topic create taken");

        create("grown", 1, Map.of());
        commands.start("mirror --apply" + from("grown")).awaitOutput("in sync").kill();
        commands.run("topic alter grown --partitions 2 --accept-key-order-break");
        assertThat(commands.fail("mirror promote --apply" + from("grown")))
                .contains("2 partitions on the target, and 1 on the source");
        commands.run("topic create other -c mirror.source=another/topic");
        assertThat(commands.fail("mirror promote --force --apply")).contains("several sources");

        assertThat(commands.fail("mirror --apply" + from("taken,odd")))
                .contains(
                        "topic taken",
                        "is no mirror of this source",
                        "preallocate=true is left out",
                        "becomes 16777216");
        assertThat(commands.run("topic list")).doesNotContain("odd");
        assertThat(commands.fail("mirror --from " + raftlog.servers())).contains("are both the cluster");
        assertThat(commands.fail("mirror" + from("absent"))).contains("the source does not have it");
    }

    @Test
    @LongRunning("three clients")
    void clientsOfOtherLanguagesReadAcrossTheGapsOfTransactions() throws Exception {
        create("gaps", 1, Map.of());
        writeTransactions("gaps");
        commands.start("mirror --apply" + from("gaps")).awaitOutput("in sync");
        List<String> offsets = kafka.readCommitted("gaps").stream()
                .map(record -> "" + record.offset())
                .toList();
        String server = raftlog.servers().split(",", -1)[0];

        assertThat(outputOf("kcat", "-b", server, "-C", "-t", "gaps", "-e", "-q", "-f", "%o\\n"))
                .isEqualTo(offsets);
        assertThat(outputOf("/usr/bin/python3", "-c", """
                import itertools, kafka
                consumer = kafka.KafkaConsumer("gaps", bootstrap_servers="%s", auto_offset_reset="earliest")
                for record in itertools.islice(consumer, %s): print(record.offset)
                """.formatted(server, offsets.size())))
                .isEqualTo(offsets);
        // kafkajs 2.2.4 sets a timer with a negative delay, of which Node.js warns.
        assertThat(outputOf("node", "--disable-warning=TimeoutNegativeWarning", "-e", """
                const consumer = new (require('kafkajs').Kafka)({brokers: ['%s'], logLevel: 0}).consumer({groupId: 'js'});
                consumer.subscribe({topic: 'gaps', fromBeginning: true}).then(() => consumer.run({eachMessage: async ({message}) => {
                  console.log(message.offset);
                  if (message.offset === '%s') consumer.disconnect();
                }}));
                """.formatted(
                                server, offsets.get(offsets.size() - 1))))
                .isEqualTo(offsets);
    }

    private static List<String> outputOf(String... command) throws Exception {
        Path printed = Files.createTempFile(folder, "printed", ".txt");
        ProcessBuilder client =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(printed.toFile());
        client.environment().put("NODE_PATH", OtherLanguagesTest.MODULES);
        var running = new Commands.Command(client.start(), printed);
        try {
            assertThat(running.exitCode()).as(running.printed()).isZero();
        } finally {
            running.kill();
        }
        return Files.readAllLines(printed);
    }

    private static String from(String topics) {
        return " --from " + broker.address() + " --topic " + topics;
    }

    private void create(String topic, int partitions, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(configs)))
                .all()
                .get();
        kafka.awaitLeaders(topic);
    }

    private void trim(String topic, long offset) throws Exception {
        admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(offset)))
                .all()
                .get();
    }

    private static Path segment(String topic) {
        return folder.resolve("kafka/data/" + topic + "-0/00000000000000000000.log");
    }

    /** Makes the broker lose records, as an unclean election does. */
    private static void truncate(String topic, long bytes) throws IOException {
        try (FileChannel file = FileChannel.open(segment(topic), StandardOpenOption.WRITE);
                Stream<Path> files = Files.list(segment(topic).getParent())) {
            file.truncate(bytes);
            for (Path derived : files.filter(each -> each.toString().matches(".*(index|snapshot)"))
                    .toList()) {
                Files.delete(derived);
            }
        }
    }

    private static void write(String topic, int records, Map<String, Object> settings) throws Exception {
        try (KafkaProducer<String, String> producer = kafka.producer(settings)) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                var record = new ProducerRecord<>(
                        topic, "key " + i % KEYS, i % 17 == 16 ? null : "value " + i + " " + UUID.randomUUID());
                record.headers().add("number", new byte[] {(byte) i});
                sent.add(producer.send(record));
            }
            for (Future<RecordMetadata> each : sent) {
                each.get();
            }
        }
    }

    /** Interleaves the transactions of two producers. Every third one is aborted, and so is the last. */
    private static void writeTransactions(String topic) {
        try (KafkaProducer<String, String> one = kafka.producer(Map.of("transactional.id", topic + "-1"));
                KafkaProducer<String, String> two = kafka.producer(Map.of("transactional.id", topic + "-2"))) {
            List<KafkaProducer<String, String>> producers = List.of(one, two);
            producers.forEach(KafkaProducer::initTransactions);
            for (int round = 0; round < 6; round++) {
                producers.forEach(KafkaProducer::beginTransaction);
                for (int i = 0; i < 8; i++) {
                    producers
                            .get(i % 2)
                            .send(new ProducerRecord<>(
                                    topic, "key " + i, UUID.randomUUID().toString()));
                    producers.get(i % 2).flush();
                }
                for (int i = 0; i < 2; i++) {
                    if ((2 * round + i) % 3 == 2) {
                        producers.get(i).abortTransaction();
                    } else {
                        producers.get(i).commitTransaction();
                    }
                }
            }
        }
        kafka.readCommitted(topic);
    }
}
