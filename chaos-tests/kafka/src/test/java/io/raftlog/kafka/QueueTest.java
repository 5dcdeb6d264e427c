package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.AcknowledgeRecordsResponse;
import io.raftlog.protocol.v1.AcquireRecordsRequest;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.tools.consumer.ConsoleShareConsumer;
import org.apache.kafka.tools.consumer.group.ShareGroupCommand;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promise of queues, with Kafka's share consumer, its tools, the SDK and the commands. */
@Slow("node processes, and a failover")
@RaftlogCluster(nodes = 4)
class QueueTest {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
    private static final String QUEUE = "workers";
    private static final String TOPIC = "jobs";

    @TempDir
    Path folder;

    private RaftlogClient client;
    private KafkaClients kafka;

    @BeforeEach
    void create(ClusterControl cluster, RaftlogClient connected) throws Exception {
        client = connected;
        kafka = new KafkaClients(cluster.kafkaServers());
        client.admin().createTopic(NewTopic.of(TOPIC).withPartitions(1)).get();
        configure(Map.of());
    }

    @Test
    void aSlowRecordHoldsUpNoOther() throws Exception {
        write(6_000);
        var finish = new CountDownLatch(1);
        try (Subscription slow =
                        work(record -> finish.await(), HandlerOptions.defaults().withConcurrency(1));
                var other = consumer()) {
            try {
                awaitCounts(new QueueCounts(5_999, 1, 0, 0, 0, 0));
                Set<Long> finished = new HashSet<>();
                until(() -> {
                    poll(other).forEach(record -> {
                        assertThat(finished.add(record.offset())).isTrue();
                        other.acknowledge(record);
                    });
                    other.commitSync();
                    return finished.size() == 5_999;
                });
                awaitCounts(new QueueCounts(0, 1, 0, 0, 0, 0));
                assertThat(slow.whenStopped()).isNotDone();
            } finally {
                finish.countDown();
            }
        }
        assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 0, 0, 0, 0));
    }

    @LongRunning("waits for many retries")
    @Test
    void afterAnOutageEachDeadJobIsListedAndRetriedAndNoOtherRunsAgain(ClusterControl cluster) throws Exception {
        write(9_000);
        Set<Long> finished = ConcurrentHashMap.newKeySet();
        var runs = new AtomicInteger();
        var serviceIsDown = new AtomicBoolean(true);
        Subscription worker = work(
                record -> {
                    if (record.offset() % 3 == 0 && serviceIsDown.get()) {
                        throw new StacklessFailure();
                    }
                    finished.add(record.offset());
                    runs.incrementAndGet();
                },
                HandlerOptions.defaults().withConcurrency(200).withRetryDelays());
        try (worker;
                var commands = new Commands(folder, cluster.bootstrapServers())) {
            awaitCounts(new QueueCounts(0, 0, 0, 3_000, 0, 0));
            serviceIsDown.set(false);

            assertThat(commands.run("group dead workers -n 5000").lines().filter(line -> line.contains("job-")))
                    .hasSize(3_000);
            assertThat(commands.run("group retry workers --apply")).contains("retried 3,000 dead records");
            awaitCounts(new QueueCounts(0, 0, 0, 0, 0, 0));
        }
        assertThat(finished).hasSize(9_000);
        assertThat(runs).hasValue(9_000);
    }

    /** Thousands of stack traces would fill the test's output. */
    private static final class StacklessFailure extends Exception {
        private static final long serialVersionUID = 1L;

        StacklessFailure() {
            super("the service is down", null, false, false);
        }
    }

    @LongRunning("fills a partition to its limit")
    @Test
    void jobsThatWaitForARetryHoldUpNoOtherAndAPartitionAtItsLimitSaysSo() throws Exception {
        configure(Map.of("share.partition.max.record.locks", "100"));
        write(2_110);
        var finish = new CountDownLatch(1);
        Subscription worker = work(
                record -> {
                    if (record.offset() < 2_000) {
                        throw new StacklessFailure();
                    }
                    finish.await();
                },
                HandlerOptions.defaults().withConcurrency(200).withRetryDelays(Duration.ofMinutes(10)));
        try (worker) {
            try {
                awaitCounts(new QueueCounts(10, 100, 2_000, 0, 0, 0, QueueCounts.Limit.RECORD_LOCKS, 0));
            } finally {
                finish.countDown();
            }
            awaitCounts(new QueueCounts(0, 0, 2_000, 0, 0, 0));
        }
    }

    @Test
    void healthyWorkersKeepTheirJobsThroughARestartAndACrashOfTheLeader(ClusterControl cluster) throws Exception {
        write(12);
        List<Long> runs = new CopyOnWriteArrayList<>();
        var finish = new CountDownLatch(1);
        var outlasted = new CountDownLatch(1);
        RecordHandler<String, String> handler = record -> {
            if (record.offset() < 12) {
                runs.add(record.offset());
                finish.await();
            } else if (record.deliveryCount() == 1) {
                throw new StacklessFailure();
            } else {
                outlasted.countDown();
            }
        };
        // The retry of a later job is the clock: it comes when every lock that was not renewed has expired.
        Duration lock = Duration.ofSeconds(10);
        List<Subscription> workers = Stream.generate(() -> work(
                        handler, HandlerOptions.defaults().withConcurrency(4).withRetryDelays(lock.plusSeconds(1))))
                .limit(6)
                .toList();
        try {
            until(() -> runs.size() == 12);
            cluster.restart(cluster.leaderOf(TOPIC, 0));
            cluster.killLeader(TOPIC, 0);
            write(1);
            until(() -> outlasted.getCount() == 0);
        } finally {
            finish.countDown();
            workers.forEach(Subscription::close);
        }
        awaitCounts(new QueueCounts(0, 0, 0, 0, 0, 0));
        assertThat(runs).hasSize(12);
    }

    /** A process that does nothing but work. Its handler reports that it has begun, and that it was interrupted. */
    public static final class LoneWorker {
        public static void main(String[] arguments) {
            RaftlogClient.connect(arguments[0])
                    .consumer(Serdes.string(), Serdes.string())
                    .queue(QUEUE)
                    .topics(TOPIC)
                    .handle(
                            record -> {
                                System.out.println("begun");
                                try {
                                    new CountDownLatch(1).await();
                                } finally {
                                    System.out.println("interrupted");
                                }
                            },
                            HandlerOptions.defaults());
        }
    }

    @LongRunning("waits for a lock to expire")
    @Test
    void aWorkerKeepsItsProcessAliveAndLearnsThatItHasLostALock(ClusterControl cluster) throws Exception {
        write(1);
        Path output = folder.resolve("output");
        Process lone = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        LoneWorker.class.getName(),
                        cluster.bootstrapServers())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        var finish = new CountDownLatch(1);
        var deliveries = new AtomicInteger();
        try {
            until(() -> Files.readString(output).contains("begun"));
            signal(lone, "STOP");
            Subscription other = work(
                    record -> {
                        deliveries.set(record.deliveryCount());
                        finish.await();
                    },
                    HandlerOptions.defaults());
            try (other) {
                try {
                    until(() -> deliveries.get() == 2);
                    signal(lone, "CONT");
                    until(() -> Files.readString(output).lines().anyMatch("interrupted"::equals));
                } finally {
                    finish.countDown();
                }
            }
            assertThat(lone.isAlive()).isTrue();
            assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 0, 0, 0, 0));
        } finally {
            lone.destroyForcibly().waitFor();
        }
        // The killed worker stays a member until its session has timed out, and the reset of the cluster would not wait
        // so long.
        until(() -> client.admin().listGroups().get().stream().allMatch(group -> group.members() == 0));
    }

    @Test
    @LongRunning("two lock durations")
    void aWorkerThatReachesNoLeaderInterruptsItsJob(ClusterControl cluster) throws Exception {
        write(1);
        var begun = new CountDownLatch(1);
        var interrupted = new CountDownLatch(1);
        Subscription worker = work(
                record -> {
                    try {
                        begun.countDown();
                        interrupted.await();
                    } finally {
                        interrupted.countDown();
                    }
                },
                HandlerOptions.defaults());
        try (worker) {
            until(() -> begun.getCount() == 0);
            cluster.nodes().forEach(cluster::pause);
            try {
                until(() -> interrupted.getCount() == 0);
            } finally {
                cluster.nodes().forEach(cluster::resume);
                interrupted.countDown();
            }
            awaitCounts(new QueueCounts(0, 0, 0, 0, 0, 0));
        }
    }

    private static void signal(Process process, String name) throws Exception {
        assertThat(new ProcessBuilder("kill", "-" + name, String.valueOf(process.pid()))
                        .start()
                        .waitFor())
                .isZero();
    }

    /** With more, the others would wait in the consumer's buffer until their locks expire, and then run twice. */
    @Test
    void kafkasConsumerThatAsksForOneJobLocksOneAlthoughThreeNodesHaveSome() throws Exception {
        client.admin().createTopic(NewTopic.of("spread").withPartitions(3)).get();
        List<KafkaShareConsumer<String, String>> workers = Stream.generate(
                        () -> consumer(Map.of("max.poll.records", 1, "share.acquire.mode", "batch_optimized")))
                .limit(3)
                .toList();
        try (var admin = kafka.admin();
                var producer = kafka.producer()) {
            workers.forEach(worker -> worker.subscribe(List.of("spread")));
            until(() -> {
                workers.forEach(QueueTest::poll);
                return client.admin().listGroups().get().size() == 1
                        && admin.describeShareGroups(List.of(QUEUE)).all().get().get(QUEUE).members().stream()
                                        .filter(member -> member.assignment()
                                                        .topicPartitions()
                                                        .size()
                                                == 1)
                                        .flatMap(member -> member.assignment().topicPartitions().stream())
                                        .distinct()
                                        .count()
                                == 3;
            });
            // A fetch that began before the last assignment has ended by then.
            for (int i = 0; i < 5; i++) {
                workers.forEach(QueueTest::poll);
            }
            for (int job = 0; job < 12; job++) {
                producer.send(new ProducerRecord<>("spread", job % 3, null, "job"))
                        .get();
            }
            workers.forEach(worker -> until(() -> !poll(worker).isEmpty()));

            assertThat(counts()).isEqualTo(new QueueCounts(9, 3, 0, 0, 0, 0));
        } finally {
            workers.forEach(KafkaShareConsumer::close);
        }
    }

    @LongRunning("waits for retention")
    @Test
    void aDeadJobIsAnnouncedBeforeRetentionTakesItAndCountedAfterwards() throws Exception {
        try (var producer = kafka.producer();
                var admin = kafka.admin()) {
            long sixDaysAgo = System.currentTimeMillis() - Duration.ofDays(6).toMillis();
            var week = new AlterConfigOp(
                    new ConfigEntry("retention.ms", "" + Duration.ofDays(7).toMillis()), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(week)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>(TOPIC, 0, sixDaysAgo, null, "old"))
                    .get();
            Subscription worker = work(
                    record -> {
                        throw new StacklessFailure();
                    },
                    HandlerOptions.defaults().withRetryDelays());
            try (worker) {
                awaitCounts(new QueueCounts(0, 0, 0, 1, 0, 0, QueueCounts.Limit.NONE, 85));
            }

            admin.deleteRecords(Map.of(new TopicPartition(TOPIC, 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
        }
        awaitCounts(new QueueCounts(0, 0, 0, 0, 0, 1));
    }

    @LongRunning("repeats a failover with workers that crash")
    @Test
    void aRecordThatCrashesItsWorkersDiesAloneThroughAFailoverAndCanBeRetried(ClusterControl cluster) throws Exception {
        configure(Map.of("share.delivery.count.limit", "3"));
        write(4);
        List<Short> poisoned = new ArrayList<>();
        Set<Long> finished = new HashSet<>();
        while (poisoned.size() < 3 || finished.size() < 3) {
            int before = poisoned.size();
            try (var worker = consumer()) {
                until(() -> {
                    List<ConsumerRecord<String, String>> records = poll(worker);
                    records.stream()
                            .filter(record -> record.offset() == 2)
                            .forEach(record ->
                                    poisoned.add(record.deliveryCount().orElseThrow()));
                    if (poisoned.size() > before) {
                        return true;
                    }
                    records.forEach(worker::acknowledge);
                    if (worker.commitSync().values().stream().allMatch(Optional::isEmpty)) {
                        records.forEach(record -> finished.add(record.offset()));
                    }
                    return poisoned.size() == 3 && finished.size() == 3;
                });
            }
            if (poisoned.size() == 1) {
                cluster.killLeader(TOPIC, 0);
            }
        }
        assertThat(poisoned).containsExactly((short) 1, (short) 2, (short) 3);
        awaitCounts(new QueueCounts(0, 0, 0, 1, 0, 0));
        try (var commands = new Commands(folder, cluster.bootstrapServers())) {
            assertThat(commands.run("group dead workers")).containsPattern("jobs +0 +2 +3 +delivery limit +- +job-2");
            assertThat(commands.run("group config workers --unset share.delivery.count.limit"))
                    .contains("share.auto.offset.reset=earliest")
                    .doesNotContain("limit");
            assertThat(commands.run("group retry workers --apply")).contains("retried 1 dead record");
            assertThat(commands.run("consume jobs --queue workers -e")).isEqualTo("job-2\n");
        }
        assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 0, 0, 0, 0));
    }

    /** The worker releases all that a poll returned with a poison job, which is what its crash would do. */
    @LongRunning("hundreds of deliveries in each mode; MemberReservationsProperties runs in CI")
    @ParameterizedTest
    @ValueSource(strings = {"batch_optimized", "record_limit"})
    void poisonJobsInThePartitionsOfSeveralNodesTakeNoOtherJobWithThem(String mode) throws Exception {
        int partitions = 8;
        int jobs = 200;
        configure(Map.of("share.delivery.count.limit", "2"));
        client.admin()
                .createTopic(NewTopic.of("spread").withPartitions(partitions))
                .get();
        try (var producer = kafka.producer(Map.of("batch.size", 120))) {
            IntStream.range(0, jobs)
                    .forEach(job -> producer.send(
                            new ProducerRecord<>("spread", job % partitions, null, job % 25 == 0 ? "poison" : "job")));
        }
        var lastDeliveries = new AtomicInteger();
        try (var worker =
                consumer(Map.of("max.poll.records", 5, "fetch.max.wait.ms", 50, "share.acquire.mode", mode))) {
            worker.subscribe(List.of("spread"));
            var ended = new AtomicInteger();
            until(() -> {
                List<ConsumerRecord<String, String>> records = poll(worker);
                boolean crashes =
                        records.stream().anyMatch(record -> record.value().equals("poison"));
                boolean isLast = records.stream()
                        .anyMatch(record -> record.deliveryCount().orElseThrow() == 2);
                assertThat(!isLast || records.size() == 1)
                        .as("a last delivery is alone: %s", records)
                        .isTrue();
                records.forEach(record ->
                        worker.acknowledge(record, crashes ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT));
                lastDeliveries.addAndGet(isLast ? 1 : 0);
                return ended.addAndGet(isLast || !crashes ? records.size() : 0) >= jobs;
            });
        }
        assertThat(lastDeliveries).hasValueGreaterThan(jobs / 25);
        awaitCounts(new QueueCounts(0, 0, 0, jobs / 25, 0, 0));
    }

    @Test
    void theClusterKeepsDelaysAndDeliversNoAbortedRecord() throws Exception {
        try (var producer = kafka.producer(Map.of("transactional.id", "jobs"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, "aborted")).get();
            producer.abortTransaction();
        }
        write(2);
        List<String> seen = new CopyOnWriteArrayList<>();
        RecordHandler<String, String> failing = record -> {
            seen.add(record.value() + "#" + record.deliveryCount());
            if (record.value().equals("job-1")) {
                throw new IOException("on purpose");
            }
        };
        Subscription worker =
                work(failing, HandlerOptions.defaults().withRetryDelays(Duration.ofMillis(10), Duration.ofHours(1)));
        try (worker) {
            until(() -> seen.contains("job-1#2"));
        }
        assertThat(seen).containsExactlyInAnyOrder("job-0#1", "job-1#1", "job-1#2");
        assertThat(counts()).isEqualTo(new QueueCounts(0, 0, 1, 0, 0, 0));

        configure(Map.of("share.delivery.delay.ms", "3600000"));
        write(3);
        awaitCounts(new QueueCounts(0, 0, 4, 0, 0, 0));
    }

    @LongRunning("waits for several timeouts")
    @Test
    void aHandlerThatHangsIsInterruptedAndItsRecordDies() throws Exception {
        write(1);
        Subscription worker = client.consumer(Serdes.string(), Serdes.string())
                .queue(QUEUE)
                .topics(TOPIC)
                .progressTimeout(Duration.ofMillis(200))
                .handle(
                        record -> new CountDownLatch(1).await(),
                        HandlerOptions.defaults().withRetryDelays(Duration.ofMillis(1)));
        try (worker) {
            awaitCounts(new QueueCounts(0, 0, 0, 1, 0, 0));
        }
    }

    @Test
    void aPartitionThatIsAddedWhileNoWorkerRunsCountsFromItsBeginning() throws Exception {
        try (var admin = kafka.admin();
                var producer = kafka.producer()) {
            admin.alterShareGroupOffsets(QUEUE, Map.of(new TopicPartition(TOPIC, 0), 0L))
                    .all()
                    .get();
            admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>(TOPIC, 1, null, "job")).get();
        }

        awaitCounts(new QueueCounts(1, 0, 0, 0, 0, 0));
        assertThat(client.admin().copies().offsets(QUEUE).get())
                .map(Copies.CommittedOffset::offset)
                .containsExactly(0L, 0L);
    }

    @Test
    void kafkasToolsConsumeDescribeResetAndDelete(ClusterControl cluster) throws Exception {
        var tool = new KafkaTool(cluster.kafkaServers());
        write(5);
        assertThat(tool.run(ConsoleShareConsumer.class, "--topic", TOPIC, "--group", QUEUE, "--max-messages", "5"))
                .contains("job-0", "job-4", "Processed a total of 5 messages");
        assertThat(tool.run(ShareGroupCommand.class, "--list", "--state")).containsPattern("workers +Empty");
        assertThat(tool.run(ShareGroupCommand.class, "--describe", "--group", QUEUE))
                .containsPattern("workers +jobs +0 +5 +0");
        tool.run(
                ShareGroupCommand.class,
                "--reset-offsets",
                "--group",
                QUEUE,
                "--topic",
                TOPIC,
                "--to-earliest",
                "--execute");
        assertThat(counts().waiting()).isEqualTo(5);
        assertThat(tool.run(ShareGroupCommand.class, "--delete", "--group", QUEUE))
                .contains("successful");
        assertThat(client.admin().listGroups().get()).isEmpty();
    }

    @Test
    @LongRunning("seven commands")
    void aBackupCarriesThePosition(ClusterControl cluster) throws Exception {
        write(5);
        try (var commands = new Commands(folder, cluster.bootstrapServers())) {
            assertThat(commands.run("consume jobs --queue workers -n 2")).isEqualTo("job-0\njob-1\n");
            commands.run("backup --to saved");
            client.admin().deleteGroup(QUEUE).get();
            client.admin().deleteTopic(TOPIC).get();
            commands.run("restore saved --apply");
            assertThat(commands.run("group describe workers")).containsPattern("jobs +0 +3 +0 +0 +0");
            assertThat(commands.run("consume jobs --queue workers -n 1")).isEqualTo("job-2\n");
            commands.run("group reset-offsets workers --to end --apply");
            assertThat(counts().waiting()).isZero();
            assertThat(commands.run("group undo workers")).contains("finished records after them come again");
            commands.run("group undo workers --apply");
            assertThat(counts().waiting()).isEqualTo(2);
        }
    }

    @Test
    @LongRunning("a node of its own, and its restart")
    void acknowledgementsAreTakenWhileRecordsAreRefusedForLackOfSpace() throws Exception {
        try (LocalCluster node = LocalCluster.create(
                folder, LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()))) {
            node.start();
            kafka = new KafkaClients(node.kafkaServers());
            write(3);
            node.stop();
            node.configure(Map.of("disk.free.min.bytes", String.valueOf(1L << 40)));
            node.start();
            try (var commands = new Commands(folder, node.bootstrapServers());
                    var producer = kafka.producer(Map.of("retries", 0, "enable.idempotence", false))) {
                assertThatThrownBy(producer.send(new ProducerRecord<>(TOPIC, "more"))::get)
                        .hasMessageContaining("disk.free.min.bytes");
                assertThat(commands.run("consume jobs --queue workers -n 2")).hasLineCount(2);
                assertThat(commands.run("consume jobs --queue workers -e")).hasLineCount(1);
            }
        }
    }

    @Test
    @LongRunning("a cluster of its own under faults")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void theHistoryOfBothClientsUnderFaultsIsValid() throws Exception {
        Path raftlog = Path.of(System.getProperty("raftlog.test.distribution"), "bin", "raftlog");
        Path output = folder.resolve("output");
        Process verify = new ProcessBuilder(raftlog.toString(), "verify", "--queue")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(verify.waitFor()).as(() -> contentOf(output.toFile())).isZero();
            assertThat(output).content().contains("accepted by kafka");
        } finally {
            verify.destroy();
        }
    }

    /** Prints the rates of good jobs before and after. */
    @Test
    @LongRunning("three million jobs")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void aMillionDelayedAndAMillionDeadJobsFitIntoTheSmallestNodeAndOutlastItsRestart() throws Exception {
        int failures = 1_000_000;
        try (LocalCluster node = LocalCluster.create(
                folder, LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()))) {
            node.start();
            kafka = new KafkaClients(node.kafkaServers());
            try (RaftlogClient own = RaftlogClient.connect(node.bootstrapServers())) {
                client = own;
                var partition = new PartitionId(
                        own.admin()
                                .createTopic(NewTopic.of(TOPIC).withPartitions(1))
                                .get()
                                .id(),
                        0);
                runGoodJobs("to warm up", 0);
                runGoodJobs("before the outage", 0);
                write(3 * failures);
                failTwoOfThree(node.bootstrapServers(), partition, 3 * failures);
                runGoodJobs("after the outage", failures);

                node.stop();
                node.start();

                awaitCounts(new QueueCounts(0, 0, failures, failures, 0, 0));
                var all = new DeadRecords(
                        new io.raftlog.model.TopicPartition(TOPIC, 0),
                        partition.topicId(),
                        0,
                        Long.MAX_VALUE,
                        0,
                        false);
                assertThat(own.admin().retryDeadRecords(QUEUE, all).get()).isEqualTo(failures);
                assertThat(counts()).isEqualTo(new QueueCounts(failures, 0, failures, 0, 0, 0));
            }
        }
    }

    private void runGoodJobs(String when, long failures) {
        int jobs = 200_000;
        write(jobs);
        var left = new CountDownLatch(jobs);
        long startNanos = System.nanoTime();
        Subscription worker =
                work(record -> left.countDown(), HandlerOptions.defaults().withConcurrency(64));
        try (worker) {
            until(() -> left.getCount() == 0);
        }
        System.out.printf("%d jobs a second %s%n", jobs * 1_000_000_000L / (System.nanoTime() - startNanos), when);
        awaitCounts(new QueueCounts(0, 0, failures, failures, 0, 0));
    }

    /** The SDK's handlers cannot choose between a delay and a rejection, so this uses its protocol. */
    private static void failTwoOfThree(String address, PartitionId partition, int jobs) {
        List<AcknowledgeRecordsRequest.Type> types = List.of(
                AcknowledgeRecordsRequest.Type.TYPE_RELEASE,
                AcknowledgeRecordsRequest.Type.TYPE_REJECT,
                AcknowledgeRecordsRequest.Type.TYPE_ACCEPT);
        ByteString member = ByteStrings.of(UUID.randomUUID());
        var acquire = AcquireRecordsRequest.newBuilder()
                .setQueue(QUEUE)
                .setMemberId(member)
                .setMaxRecords(300);
        acquire.addPartitionsBuilder().setPartition(ClientWire.encode(partition));
        ManagedChannel channel =
                ManagedChannelBuilder.forTarget(address).usePlaintext().build();
        try {
            QueuesGrpc.QueuesBlockingStub queues = QueuesGrpc.newBlockingStub(channel);
            for (int done = 0; done < jobs; ) {
                var acknowledge = AcknowledgeRecordsRequest.newBuilder()
                        .setQueue(QUEUE)
                        .setMemberId(member)
                        .setPartition(ClientWire.encode(partition));
                for (var range :
                        queues.acquireRecords(acquire.build()).getPartitions(0).getDeliveriesList()) {
                    for (long offset = range.getFirstOffset(); offset < range.getEndOffset(); offset++, done++) {
                        acknowledge
                                .addEntriesBuilder()
                                .setOffset(offset)
                                .setCount(range.getCount())
                                .setType(types.get(done % 3))
                                .setDelayMs(Duration.ofHours(1).toMillis() + done);
                    }
                }
                assertThat(queues.acknowledgeRecords(acknowledge.build()))
                        .isEqualTo(AcknowledgeRecordsResponse.getDefaultInstance());
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private void configure(Map<String, String> settings) throws Exception {
        Map<String, String> all = new HashMap<>(settings);
        all.put("share.auto.offset.reset", "earliest");
        client.admin().copies().alterGroupConfigs(QUEUE, all, Set.of()).get();
    }

    private void write(int count) {
        try (var producer = kafka.producer(Map.of("linger.ms", 100))) {
            IntStream.range(0, count).forEach(job -> producer.send(new ProducerRecord<>(TOPIC, "job-" + job)));
        }
    }

    private Subscription work(RecordHandler<String, String> handler, HandlerOptions options) {
        return client.consumer(Serdes.string(), Serdes.string())
                .queue(QUEUE)
                .topics(TOPIC)
                .handle(handler, options);
    }

    private KafkaShareConsumer<String, String> consumer() {
        return consumer(Map.of());
    }

    private KafkaShareConsumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(Map.of(
                "group.id", QUEUE, "share.acknowledgement.mode", "explicit", "share.acquire.mode", "record_limit"));
        all.putAll(settings);
        var consumer = new KafkaShareConsumer<>(kafka.with(all), new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(TOPIC));
        return consumer;
    }

    private static List<ConsumerRecord<String, String>> poll(KafkaShareConsumer<String, String> consumer) {
        return StreamSupport.stream(consumer.poll(POLL_TIMEOUT).spliterator(), false)
                .toList();
    }

    private QueueCounts counts() throws Exception {
        return client.admin().groupLag(QUEUE).get().queue().orElseThrow();
    }

    private void awaitCounts(QueueCounts expected) {
        await().atMost(KafkaClients.DEADLINE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(counts()).isEqualTo(expected));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(KafkaClients.DEADLINE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(condition);
    }
}
