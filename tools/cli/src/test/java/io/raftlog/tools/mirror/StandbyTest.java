package io.raftlog.tools.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl;
import io.raftlog.model.PartitionId;
import io.raftlog.model.SecurityMode;
import io.raftlog.model.TopicPartition;
import io.raftlog.record.RecordBatch;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.admin.records.RecordLine;
import io.raftlog.tools.admin.topic.MirrorStatus;
import io.raftlog.tools.backup.Backup;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.backup.Restore;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.kafka.KafkaSource;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Loses a site, promotes its standby and comes back, on real nodes. Each test has topics of its own. */
@Slow("starts two node processes")
class StandbyTest {
    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");

    /** The requests that change the target. */
    private static final Set<String> CHANGES =
            Set.of("alterTopic", "truncate", "append", "commit", "commitQueue", "limitCompaction");

    @TempDir
    static Path folder;

    private static Site east;
    private static Site west;

    /** @param kafka the cluster as the source of the other */
    private record Site(LocalCluster cluster, RaftlogClient client, KafkaSource kafka) {
        static Site of(LocalCluster cluster) throws InterruptedException {
            return new Site(
                    cluster,
                    RaftlogClient.connect(cluster.bootstrapServers()),
                    KafkaSource.connect(cluster.kafkaServers(), Map.of(), DEADLINE));
        }

        Copies copies() {
            return client.admin().copies();
        }

        Topic topic(String name) {
            return copies().topics().join().stream()
                    .filter(topic -> topic.name().equals(name))
                    .findFirst()
                    .orElseThrow();
        }

        CopiedLog log(String topic) {
            return new CopiedLog(
                    copies(),
                    new TopicPartition(topic, 0),
                    new PartitionId(topic(topic).id(), 0));
        }

        /** The committed records, as {@code offset=value}. */
        List<String> records(String topic) throws Exception {
            List<String> records = new ArrayList<>();
            CopiedLog log = log(topic);
            log.forEachBatch(
                    log.start(),
                    log.end(),
                    batch -> batch.records(RecordBatch.MAX_BYTES)
                            .forEach(record -> records.add(record.offset() + "=" + UTF_8.decode(record.value()))));
            return records;
        }

        List<Long> offsets(String group) {
            return copies().offsets(group).join().stream()
                    .map(Copies.CommittedOffset::offset)
                    .toList();
        }

        void commit(String group, String topic, long offset) throws Exception {
            try (var admin =
                    org.apache.kafka.clients.admin.Admin.create(Map.of("bootstrap.servers", cluster.kafkaServers()))) {
                admin.alterConsumerGroupOffsets(group, offsetIn(topic, offset))
                        .all()
                        .get();
            }
        }

        void create(String topic, Map<String, String> configs) {
            client.admin()
                    .createTopic(NewTopic.of(topic).withPartitions(1).withConfigs(configs))
                    .join();
        }

        /** Writes each value in a batch of its own, with its first letter as the key. */
        void write(String topic, String... values) {
            try (Producer<String, String> producer =
                    client.producer(Serdes.string(), Serdes.string()).build()) {
                Stream.of(values)
                        .forEach(value -> producer.send(topic, value.substring(0, 1), value)
                                .join());
            }
        }

        void compact(String topic) {
            CompactionReport requested = client.admin().compactNow(topic).join();
            await().atMost(DEADLINE)
                    .until(() -> client.admin().compaction(topic).join().reaches(requested));
        }

        KafkaProducer<String, String> transactional(String id) {
            var producer = new KafkaProducer<>(
                    Map.<String, Object>of("bootstrap.servers", cluster.kafkaServers(), "transactional.id", id),
                    new StringSerializer(),
                    new StringSerializer());
            producer.initTransactions();
            return producer;
        }
    }

    /** A mirror that follows on a thread of its own. */
    private static final class Following implements AutoCloseable, Mirror.Listener {
        final AtomicLong bytes = new AtomicLong();
        private final AtomicInteger rounds = new AtomicInteger();
        private final Mirror mirror;
        private final FutureTask<Void> task;
        private final Thread thread;

        Following(Site from, Site to, String pattern) {
            this(from, to.client(), pattern);
        }

        Following(Site from, RaftlogClient target, String pattern) {
            mirror = new Mirror(target, sourceOf(from, pattern), options(pattern, Mirror.Existing.REFUSE), this);
            task = new FutureTask<>(() -> {
                mirror.follow(Optional.empty(), false);
                return null;
            });
            thread = new Thread(task);
            thread.start();
        }

        @Override
        public void warn(String line) {
            System.out.println("mirror: " + line);
        }

        @Override
        public void onCopied(long copied) {
            bytes.addAndGet(copied);
        }

        @Override
        public void onProgress(Mirror.Progress progress) {
            rounds.incrementAndGet();
        }

        /** Returns after a round that has begun after this call. */
        void awaitRound() {
            int wanted = rounds.get() + 2;
            await().atMost(DEADLINE).until(() -> rounds.get() >= wanted || (task.isDone() && task.get() != null));
        }

        @Override
        public void close() throws InterruptedException {
            thread.interrupt();
            thread.join();
            mirror.close();
        }
    }

    @BeforeAll
    static void start() throws Exception {
        List<LocalCluster> clusters = Stream.of("east", "west")
                .map(name -> LocalCluster.create(
                        folder.resolve(name),
                        LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster())))
                .toList();
        clusters.parallelStream().forEach(LocalCluster::start);
        east = Site.of(clusters.get(0));
        west = Site.of(clusters.get(1));
    }

    @AfterAll
    static void stop() {
        for (Site site : List.of(east, west)) {
            site.kafka().close();
            site.client().close();
            site.cluster().close();
        }
    }

    @LongRunning("interrupts a promotion after each request")
    @Test
    void aPromotionRemovesTheTransactionsAfterTheMomentAndTheWayBackCutsOnlyWhatHasDiverged() throws Exception {
        Stream.of("t-orders", "t-invoices", "t-audit").forEach(topic -> east.create(topic, Map.of()));
        east.write("t-orders", "1", "2", "3", "4");
        east.write("t-invoices", "x".repeat(100_000));
        try (var first = east.transactional("first");
                var second = east.transactional("second");
                var hung = east.transactional("hung")) {
            try (var mirror = new Following(east, west, "t-*")) {
                // At the moment, the transaction of the second invoice is open, and lies before the first.
                begin(second, "t-invoices", "invoice 2");
                begin(first, "t-invoices", "invoice 1");
                commit(first, 1);
                mirror.awaitRound();
                // No later moment is reached.
                begin(hung, "t-audit", "never");
                commit(second, 2);
                await().atMost(DEADLINE).until(() -> west.offsets("billing").equals(List.of(1L)));
                east.write("t-invoices", "plain");
                begin(first, "t-invoices", "invoice 3");
                commit(first, 3);
                await().atMost(DEADLINE)
                        .until(() -> west.records("t-invoices").size() == 5
                                && west.log("t-invoices").end()
                                        == east.log("t-invoices").end());
            }
            hung.abortTransaction();
        }
        east.write("t-orders", "5");
        List<String> before = west.records("t-invoices");
        long end = west.log("t-invoices").end();
        west.commit("billing", "t-orders", 3);

        assertThat(new ForcedPromotion(west.client(), topics(west, "t-*"), true, MirrorClock.SYSTEM)
                        .plan()
                        .cuts())
                .map(TailFile.Cut::records)
                .containsExactly(2L);
        Procedure<ForcedPromotion.Result> promotion =
                client -> new ForcedPromotion(client, topics(west, "t-*"), true, MirrorClock.SYSTEM)
                        .apply(folder.resolve("west-tails"), line -> {});
        var spoiled = new AtomicInteger();
        ForcedPromotion.Result promoted = killedAgainAndAgain(west, client -> {
            Optional<Path> kept = filesIn("west-tails").stream()
                    .filter(file -> file.toString().endsWith(".kept"))
                    .findFirst();
            if (kept.isPresent() && west.log("t-invoices").end() < end) {
                byte[] whole = Files.readAllBytes(kept.get());
                Files.write(kept.get(), new byte[0]);
                assertThatThrownBy(() -> promotion.run(west.client())).hasMessageContaining("damaged or incomplete");
                Files.delete(kept.get());
                assertThatThrownBy(() -> promotion.run(west.client())).hasMessageContaining("which is not here");
                Files.write(kept.get(), whole);
                spoiled.incrementAndGet();
            } else if (kept.isPresent()) {
                Files.delete(kept.get()); // The cluster has all its records.
            }
            return promotion.run(client);
        });

        assertThat(spoiled).as("runs that were killed after the truncation").hasPositiveValue();
        assertThat(west.records("t-invoices"))
                .isEqualTo(before.stream()
                        .filter(record -> !record.matches(".*invoice [23]"))
                        .toList());
        assertThat(west.log("t-invoices").end()).isEqualTo(end);
        assertThat(west.offsets("billing")).containsExactly(1L);
        assertThat(promoted.withoutMoment()).isEmpty();
        assertThat(savedIn("west-tails")).containsExactly("invoice 2", "invoice 3");

        west.write("t-invoices", "invoice 2 again");
        west.write("t-orders", "6");
        adopt("t-*", "east-tails");
        try (var mirror = new Following(west, east, "t-*")) {
            await().atMost(DEADLINE).untilAsserted(() -> {
                assertThat(east.records("t-invoices")).isEqualTo(west.records("t-invoices"));
                assertThat(east.records("t-orders")).isEqualTo(west.records("t-orders"));
                assertThat(east.offsets("billing")).containsExactly(1L);
            });
            assertThat(mirror.bytes.get()).as("bytes copied back").isLessThan(10_000);
        }
        assertThat(savedIn("east-tails")).containsExactly("invoice 2", "invoice 3", "5");
    }

    @Test
    @SuppressWarnings("removal") // The group has no members.
    void aMirrorThatStallsThroughAPromotionDoesNotCommitTheOffsetsOfALaterMoment() throws Exception {
        Stream.of("s-orders", "s-invoices").forEach(topic -> east.create(topic, Map.of()));
        east.write("s-orders", "1", "2");
        var stalls = new AtomicBoolean();
        var stalled = new Semaphore(0);
        var resumed = new Semaphore(0);
        // The mirror makes a producer to store a moment that the copy has reached.
        RaftlogClient stalling = Reflection.newProxy(RaftlogClient.class, (self, method, arguments) -> {
            if (method.getName().equals("producer") && stalls.get()) {
                stalled.release();
                resumed.acquire();
            }
            return method.invoke(west.client(), arguments);
        });
        try (var producer = east.transactional("stalled");
                var mirror = new Following(east, stalling, "s-*")) {
            begin(producer, "s-invoices", "invoice 1");
            producer.sendOffsetsToTransaction(offsetIn("s-orders", 1), new ConsumerGroupMetadata("invoicing"));
            producer.commitTransaction();
            await().atMost(DEADLINE).until(() -> west.offsets("invoicing").equals(List.of(1L)));
            stalls.set(true);
            await().atMost(DEADLINE).until(stalled::tryAcquire);
            begin(producer, "s-invoices", "invoice 2");
            producer.sendOffsetsToTransaction(offsetIn("s-orders", 2), new ConsumerGroupMetadata("invoicing"));
            producer.commitTransaction();
            resumed.release();
            await().atMost(DEADLINE).until(stalled::tryAcquire);

            new ForcedPromotion(west.client(), topics(west, "s-*"), true, MirrorClock.SYSTEM)
                    .apply(folder.resolve("stalled-tails"), line -> {});
            stalls.set(false);
            resumed.release();
            mirror.awaitRound();
        }

        assertThat(savedIn("stalled-tails")).containsExactly("invoice 2");
        assertThat(west.offsets("invoicing")).containsExactly(1L);
    }

    @LongRunning("waits for compaction on both sides")
    @Test
    void compactedTopicsEndUpEqualEvenIfTheTailHasReplacedCommonRecords() throws Exception {
        List<String> topics = List.of("c-dirty", "c-compacted");
        for (String topic : topics) {
            east.create(topic, COMPACTED);
            east.write(topic, "a1", "b1");
        }
        try (var mirror = new Following(east, west, "c-*")) {
            mirror.awaitRound();
            await().atMost(DEADLINE)
                    .until(() -> west.records("c-dirty").size()
                                    + west.records("c-compacted").size()
                            == 4);
        }
        topics.forEach(topic -> east.write(topic, "a2"));
        east.compact("c-compacted");
        new ForcedPromotion(west.client(), topics(west, "c-*"), true, MirrorClock.SYSTEM)
                .apply(folder.resolve("unused"), line -> {});
        topics.forEach(topic -> west.write(topic, "b2"));

        adopt("c-*", "compacted-tails");

        assertThat(east.records("c-dirty")).containsExactly("0=a1", "1=b1");
        try (var mirror = new Following(west, east, "c-*")) {
            mirror.awaitRound();
            for (String topic : topics) {
                await().atMost(DEADLINE)
                        .untilAsserted(() -> assertThat(east.records(topic)).containsExactly("0=a1", "1=b1", "2=b2"));
            }
        }
        assertThat(savedIn("compacted-tails")).containsExactly("a2", "a2");
    }

    @Test
    void aTopicWithoutARecordOfItsPromotionIsComparedBackwards() throws Exception {
        long timestamp = System.currentTimeMillis();
        for (Site site : List.of(east, west)) {
            site.create("u-events", Map.of());
            try (Producer<String, String> producer =
                    site.client().producer(Serdes.string(), Serdes.string()).build()) {
                for (int i = 0; i < 6_000; i++) {
                    producer.send(ProducerRecord.<String, String>of(
                                    "u-events", (i < 4_000 || site.equals(west) ? "" : "lost ") + i)
                            .withTimestamp(timestamp));
                }
            }
        }
        assertThat(adopt("u-*", "unrelated-tails").cuts())
                .map(cut -> cut.offset() + "+" + cut.records())
                .containsExactly("4000+2000");
    }

    @Test
    void recordsThatTheSourceCannotConfirmAreSavedBeforeItsRetentionTakesThem() throws Exception {
        for (Site site : List.of(east, west)) {
            site.create("r-events", Map.of());
        }
        east.write("r-events", "a", "b", "c");
        west.write("r-events", "x", "y", "z");
        try (var admin = org.apache.kafka.clients.admin.Admin.create(
                Map.of("bootstrap.servers", west.cluster().kafkaServers()))) {
            admin.deleteRecords(Map.of(
                            new org.apache.kafka.common.TopicPartition("r-events", 0), RecordsToDelete.beforeOffset(2)))
                    .all()
                    .get();
        }

        adopt("r-*", "unconfirmed-tails");

        assertThat(savedIn("unconfirmed-tails")).containsExactly("a", "b", "c");
        try (var mirror = new Following(west, east, "r-*")) {
            await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() -> east.records("r-events").equals(List.of("2=z")));
        }
    }

    @LongRunning("a mirror, a backup and a restore")
    @Test
    void aQueueKeepsItsFinishedDelayedAndDeadJobsAndItsSettingsOnAStandbyAndInABackup() throws Exception {
        east.create("q-jobs", Map.of());
        east.write("q-jobs", "delayed", "finished", "rejected", "finished");
        east.copies()
                .alterGroupConfigs(
                        "workers",
                        Map.of("share.auto.offset.reset", "earliest", "share.isolation.level", "read_committed"),
                        Set.of())
                .join();
        try (var worker = new KafkaShareConsumer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        east.cluster().kafkaServers(),
                        "group.id",
                        "workers",
                        "share.acknowledgement.mode",
                        "explicit"),
                new StringDeserializer(),
                new StringDeserializer())) {
            worker.subscribe(List.of("q-jobs"));
            Set<Long> seen = new HashSet<>();
            await().atMost(DEADLINE).pollInSameThread().until(() -> {
                for (var job : worker.poll(Duration.ofMillis(100))) {
                    seen.add(job.offset());
                    worker.acknowledge(
                            job,
                            job.value().equals("finished")
                                    ? AcknowledgeType.ACCEPT
                                    : job.value().equals("rejected")
                                            ? AcknowledgeType.REJECT
                                            : AcknowledgeType.RELEASE);
                }
                return seen.size() == 4;
            });
            worker.commitSync();
        }
        ByteBuffer jobs = jobsOf(east);
        assertThat(east.offsets("workers")).containsExactly(0L);

        try (var mirror = new Following(east, west, "q-*")) {
            await().atMost(DEADLINE).ignoreExceptions().until(() -> jobsOf(west).equals(jobs));
            assertThat(west.copies().groupConfigs().join().get("workers"))
                    .isEqualTo(east.copies().groupConfigs().join().get("workers"));
            east.copies()
                    .alterGroupConfigs(
                            "workers", Map.of("share.delivery.count.limit", "7"), Set.of("share.isolation.level"))
                    .join();
            mirror.awaitRound();
            await().atMost(DEADLINE)
                    .until(() -> GroupSync.differentSettings(
                                    west.copies(), east.kafka().groups(new Refusals()))
                            .isEmpty());
        }
        var name = new TopicPartition("q-jobs", 0);
        assertThat(GroupSync.repeatedJobs(
                        east.kafka().groups(new Refusals()), east.kafka().ranges(Set.of(name))))
                .as("through Kafka's protocol alone")
                .singleElement()
                .asString()
                .contains("3 finished ones");

        Backup.of(
                east.client(),
                BackupStore.inFolder(folder.resolve("backups")),
                Set.of("q-jobs"),
                false,
                new Backup.Listener() {
                    @Override
                    public void onRead(int bytes) {}

                    @Override
                    public void warn(String line) {}
                });
        west.client().admin().deleteTopic("q-jobs").join();
        new Restore(
                        west.client(),
                        BackupStore.inFolder(folder.resolve("backups")).find(),
                        Restore.Options.DEFAULT)
                .apply(line -> {});
        assertThat(jobsOf(west)).isEqualTo(jobs);
    }

    @Test
    void theTargetKeepsItsOwnRulesAndLosesThoseThatTheSourceHasRevoked() throws Exception {
        Acl own = acl("prometheus");
        Acl revoked = acl("former");
        Acl lasting = acl("shop");
        Security security = west.client().admin().security();
        security.addAcls(List.of(own), ChangeMode.APPLY).join();

        for (List<Acl> ofSource : List.of(List.of(revoked, lasting), List.of(lasting))) {
            var refusals = new Refusals();
            var access = new AccessSync.Access(
                    new AccessCopy(SecurityMode.ENFORCE, List.of(), ofSource, List.of()), true, false, Set.of());
            new AccessSync(west.client(), "kafka").apply(access, ChangeMode.APPLY, refusals);

            assertThat(refusals.lines()).isEmpty();
            assertThat(security.listAcls().join())
                    .contains(own)
                    .containsAll(ofSource)
                    .hasSize(ofSource.size() + 1);
        }
    }

    private static Acl acl(String user) {
        return new Acl(
                "User:" + user,
                "*",
                Acl.Operation.DESCRIBE,
                Acl.PermissionType.ALLOW,
                Acl.ResourceType.TOPIC,
                "*",
                Acl.PatternType.LITERAL);
    }

    private static ByteBuffer jobsOf(Site site) {
        return site.copies()
                .exportQueue("workers", site.log("q-jobs").id(), ByteBuffer.allocate(0))
                .join();
    }

    private static void begin(KafkaProducer<String, String> producer, String topic, String value) throws Exception {
        producer.beginTransaction();
        producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, value))
                .get();
    }

    @SuppressWarnings("removal") // The group has no members.
    private static void commit(KafkaProducer<String, String> producer, long offset) {
        producer.sendOffsetsToTransaction(offsetIn("t-orders", offset), new ConsumerGroupMetadata("billing"));
        producer.commitTransaction();
    }

    private static Map<org.apache.kafka.common.TopicPartition, OffsetAndMetadata> offsetIn(String topic, long offset) {
        return Map.of(new org.apache.kafka.common.TopicPartition(topic, 0), new OffsetAndMetadata(offset));
    }

    private static Source sourceOf(Site site, String pattern) {
        return new RaftlogSource(site.kafka(), site.client(), TopicSelection.of(Set.of(pattern)));
    }

    private static Mirror.Options options(String pattern, Mirror.Existing existing) {
        return new Mirror.Options(
                TopicSelection.of(Set.of(pattern)), Map.of(), 0, Map.of(), existing, 0, false, false, false);
    }

    private static List<Topic> topics(Site site, String pattern) {
        return site.copies().topics().join().stream()
                .filter(topic -> TopicSelection.of(Set.of(pattern)).includes(topic.name())
                        && !MirrorStatus.sourceOf(topic).isEmpty())
                .toList();
    }

    /** Makes the topics of the east mirrors of the west. Returns what the plan has announced. */
    private static Adoption.Result adopt(String pattern, String saveTo) throws Exception {
        Adoption.Result planned = adoption(east.client(), pattern).plan();
        killedAgainAndAgain(east, client -> adoption(client, pattern).apply(folder.resolve(saveTo), line -> {}));
        return planned;
    }

    private static Adoption adoption(RaftlogClient client, String pattern) throws Exception {
        try (var mirror =
                new Mirror(east.client(), west.kafka(), options(pattern, Mirror.Existing.ADOPT), line -> {})) {
            return new Adoption(client, west.kafka(), west.kafka(), mirror.plan(new Refusals()), MirrorClock.SYSTEM);
        }
    }

    private static List<Path> filesIn(String name) throws IOException {
        try (Stream<Path> files = Files.list(Files.createDirectories(folder.resolve(name)))) {
            return files.sorted().toList();
        }
    }

    /** The values in all files of a folder, as {@code produce} reads them. */
    private static List<String> savedIn(String name) throws IOException {
        List<String> values = new ArrayList<>();
        for (Path file : filesIn(name)) {
            assertThat(file.toString()).endsWith(".jsonl");
            Files.readAllLines(file)
                    .forEach(line -> values.add(new String(
                            RecordLine.read(line.getBytes(UTF_8), true).value(), UTF_8)));
        }
        return values;
    }

    private interface Procedure<T> {
        T run(RaftlogClient client) throws Exception;
    }

    private static final class KilledException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** Ends a procedure after its first change of the site, then after its second, and so on, until it gets to its end. */
    private static <T> T killedAgainAndAgain(Site site, Procedure<T> procedure) throws Exception {
        for (int changes = 1; ; changes++) {
            try {
                return procedure.run(killing(RaftlogClient.class, site.client(), new AtomicInteger(changes)));
            } catch (KilledException expected) {
                // The next run continues.
            }
        }
    }

    private static <T> T killing(Class<T> type, Object real, AtomicInteger changesLeft) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    if (changesLeft.get() <= 0) {
                        throw new KilledException();
                    }
                    Object result = method.invoke(real, arguments);
                    if (CHANGES.contains(method.getName())) {
                        ((CompletableFuture<?>) result)
                                .handle((done, failure) -> changesLeft.decrementAndGet())
                                .join();
                    }
                    return result instanceof Admin || result instanceof Copies
                            ? killing(method.getReturnType(), result, changesLeft)
                            : result;
                }));
    }
}
