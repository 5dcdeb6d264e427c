package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.raftlog.common.FileTree;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.remote.Bucket;
import io.raftlog.log.remote.Catalog;
import io.raftlog.log.remote.Claims;
import io.raftlog.log.remote.RemoteLog;
import io.raftlog.objectstore.DirectoryStore;
import io.raftlog.partition.CheckpointFile;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.TruncateCopyRequest;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes with a directory as their bucket. */
@Slow("waits for uploads and deletions on real nodes")
@Timeout(180)
class TieredClusterTest {
    private static final Map<String, String> TIERED =
            Map.of("remote.storage.enable", "true", "local.retention.ms", "0");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    /** The single node of the tests that harm only their own topic. A foreign or damaged manifest would outlast the topic. */
    private static @Nullable TestCluster shared;

    @TempDir
    private static Path sharedFolder;

    @TempDir
    private Path folder;

    private TestCluster nodes = new TestCluster(Path.of(""), 0);
    private PartitionId orders = PartitionId.getDefaultInstance();
    private final List<String> acknowledged = new ArrayList<>();
    private final Map<String, String> settings = new HashMap<>();

    private Path bucket() {
        return folder.resolve("bucket");
    }

    private TestCluster cluster(int founders) throws Exception {
        Files.createDirectory(bucket());
        return new TestCluster(folder, founders)
                .with(Map.of(
                        "remote.url", "file://" + bucket(),
                        "remote.delete.delay.ms", "1000",
                        "retention.check.interval.ms", "200",
                        "checkpoint.interval.ms", "1000"))
                .with(settings)
                .withKafka()
                .start();
    }

    private void start(int founders, Map<String, String> configs) throws Exception {
        nodes = cluster(founders);
        orders = nodes.createPartition("orders", configs);
    }

    private void share(Map<String, String> configs) throws Exception {
        folder = sharedFolder;
        shared = shared == null ? cluster(1) : shared;
        nodes = shared;
        orders = nodes.createPartition("orders", configs);
    }

    @AfterEach
    void stop() {
        if (nodes == shared) {
            deleteTopic("orders");
        } else {
            nodes.close();
        }
    }

    @AfterAll
    static void stopShared() {
        if (shared != null) {
            shared.close();
            shared = null;
        }
    }

    @Test
    void kafkasClientsCannotTellWhereARecordIs() throws Exception {
        start(3, TIERED);
        long timeMs = System.currentTimeMillis();
        try (var producer = new KafkaProducer<>(
                kafka(Map.of("transactional.id", "shop")), new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int i = 0; i < 4; i++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("orders", 0, timeMs - 100 + i, "key", "value " + i))
                        .get();
                if (i == 1) {
                    // The marker is then in a later segment than the record.
                    eventually().until(() -> segments(nodes.leaderOf(orders)).last() > 2);
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        eventually().until(() -> nodes.endOffset(orders) == 8);
        leaveTheDisks();
        nodes.restartAll();

        assertThat(consume("read_committed", 3)).containsExactly("value 0", "value 2", "value 3");
        assertThat(consume("read_uncommitted", 4)).containsExactly("value 0", "value 1", "value 2", "value 3");
        assertThat(readAll()).startsWith("0=value 0", "4=value 2", "6=value 3").hasSize(4);
        try (Admin admin = Admin.create(kafka(Map.of()))) {
            assertThat(offset(admin, OffsetSpec.earliest())).isZero();
            assertThat(offset(admin, OffsetSpec.forTimestamp(timeMs - 100))).isZero();
            assertThat(offset(admin, OffsetSpec.earliestLocal())).isEqualTo(8);
            eventually().until(() -> offset(admin, OffsetSpec.latestTiered()) == 8);
            assertThat(offset(admin, OffsetSpec.earliestPendingUpload())).isEqualTo(9);
        }
    }

    @LongRunning("moves a replica to a fourth node")
    @Test
    void aNewReplicaCopiesOnlyWhatTheLeaderHasOnItsDisk() throws Exception {
        start(3, TIERED);
        produce();
        produce();
        leaveTheDisks();
        // A short Raft log is replicated instead of a seed.
        eventually().until(() -> nodes.files(nodes.leaderOf(orders)).firstEntry(NodeFiles.groupOf(orders)) > 3);

        nodes.start(4);
        nodes.move("orders", 0, List.of(4, 1, 2));
        eventually().until(() -> nodes.leaderOf(orders) == 4);

        assertThat(segments(4).first()).isEqualTo(2);
        assertThat(readAll()).isEqualTo(acknowledged);
    }

    @LongRunning("waits until an outage is reported; TieringProgressProperties has the rule")
    @Test
    void aBucketThatIsDownStopsOnlyTheReadersOfOldRecords() throws Exception {
        start(3, TIERED);
        produce();
        leaveTheDisks();
        int epoch = nodes.replica(1, orders).orElseThrow().getLeaderEpoch();
        Files.move(bucket(), folder.resolve("away"));

        produce();
        produce();
        assertThat(fetch(0).getError().getCode()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE.id());
        awaitNotice(1, "cannot use the bucket: there is no directory");
        assertThat(segments(1).first()).isEqualTo(1);
        assertThat(TestClient.read(fetch(3).getBatches())).containsExactly(acknowledged.get(3));
        assertThat(nodes.replica(1, orders).orElseThrow().getLeaderEpoch()).isEqualTo(epoch);

        Files.move(folder.resolve("away"), bucket());
        leaveTheDisks();
        assertThat(readAll()).isEqualTo(acknowledged);
        eventually().until(() -> nodes.status(1).getNoticesCount() == 0);
    }

    /** After a crash the replica starts from that checkpoint. */
    @Test
    void noSegmentIsDeletedBeforeADurableCheckpointListsItsObject() throws Exception {
        settings.put("checkpoint.interval.ms", "600000");
        start(1, TIERED);
        produce();
        leaveTheDisks();

        Path replica = nodes.files(1).root().resolve("partitions/" + NodeFiles.groupOf(orders));
        long firstLocal = segments(1).first();
        assertThat(new CheckpointFile(new LocalDisk(), replica).read())
                .as("the checkpoint lists the deleted records")
                .hasValueSatisfying(checkpoint -> assertThat(checkpoint.remote().endOffset())
                        .as("the checkpoint lists the deleted records")
                        .isGreaterThanOrEqualTo(firstLocal));
    }

    @Test
    void aDamagedObjectIsWrittenAgainBeforeItsRecordsLeaveTheDisk() throws Exception {
        share(Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        produce();
        eventually().until(() -> uploadedEnd() == 1);
        Path object = objects().get(0);
        byte[] intact = Files.readAllBytes(object);
        byte[] damaged = intact.clone();
        // No CRC of the batch covers its leader epoch.
        damaged[15] ^= 1;
        Files.write(object, damaged);

        nodes.setConfig("orders", "local.retention.ms", "0");
        leaveTheDisks();

        assertThat(object).hasBinaryContent(intact);
        assertThat(readAll()).isEqualTo(acknowledged);
    }

    /** Nobody reads the object after it has rotted, so only the deletion of the old replica can notice that. */
    @LongRunning("rebuilds a replica of three")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anObjectIsWrittenAgainFromTheRetiredCopyThatHasItsLastIntactRecords(boolean missing) throws Exception {
        leaveOnlyNode3WithTheFirstRecord();
        Path object = objects().get(0);
        byte[] intact = Files.readAllBytes(object);
        if (missing) {
            Files.delete(object);
            Files.delete(Path.of(object.toString().replace(".log", ".index")));
        } else {
            byte[] damaged = intact.clone();
            damaged[damaged.length - 1] ^= 1;
            Files.write(object, damaged);
        }

        nodes.startNode(3);

        eventually().ignoreExceptions().until(() -> isRebuilt(3) && !hasRetiredCopy(3));
        assertThat(object).as("the restored object").hasBinaryContent(intact);
        assertThat(readAll()).isEqualTo(acknowledged);
    }

    @LongRunning("rebuilds a replica of three, and waits until an outage is reported")
    @Test
    void aRetiredCopyOutlastsAnOutageOfTheBucket() throws Exception {
        leaveOnlyNode3WithTheFirstRecord();
        Files.move(bucket(), folder.resolve("away"));

        nodes.startNode(3);

        eventually().ignoreExceptions().until(() -> isRebuilt(3));
        awaitNotice(3, "cannot use the bucket");
        assertThat(hasRetiredCopy(3)).as("the retired copy is kept").isTrue();

        Files.move(folder.resolve("away"), bucket());
        eventually().until(() -> !hasRetiredCopy(3));
    }

    /**
     * As with a bad sector, or an archived object, the store fails without saying that the object is missing. The retired copy does not come
     * from a rebuild, because the source of a seed keeps its segments for a minute; see {@code RaftLogHolds}.
     */
    @LongRunning("waits until the failure is reported; TieringProgressProperties has the rule")
    @Test
    void anUnreadableObjectHoldsUpOnlyTheDeletionOfTheRetiredCopy() throws Exception {
        start(1, Map.of("segment.ms", "1"));
        produce();
        tierAndStopWithARetiredCopyOf(0);
        Path index = objects(".index").get(0);
        Path saved = Files.copy(index, folder.resolve("saved"));
        replaceByALoop(index);

        nodes.startNode(1);

        awaitNotice(1, "cannot use the bucket: orders/0");
        for (int round = 0; round < 3; round++) {
            leaveTheDisks();
        }
        assertThat(hasRetiredCopy(1)).as("the retired copy is kept").isTrue();

        Files.move(saved, index, StandardCopyOption.ATOMIC_MOVE);
        eventually().until(() -> !hasRetiredCopy(1));
    }

    @LongRunning("restarts a node with a retired copy")
    @Test
    void onlyThePartsOfAnObjectWithTheRecordsOfARetiredCopyAreVerified() throws Exception {
        start(1, Map.of("segment.ms", "1"));
        for (long end = 1; end <= 2; end++) {
            nodes.append(orders, "x".repeat(700_000));
            long rolled = end;
            eventually().until(() -> segments(1).last() == rolled);
        }
        tierAndStopWithARetiredCopyOf(1);
        byte[] object = Files.readAllBytes(objects().get(0));
        assertThat(object).as("one object has both records").hasSizeGreaterThan(1_400_000);
        object[1_000] ^= 1;
        Files.write(objects().get(0), object);

        nodes.startNode(1);

        eventually().until(() -> !hasRetiredCopy(1));
        assertThat(nodes.status(1).getNoticesList()).isEmpty();
    }

    /** Moves all records to the bucket, stops the only node, and gives it a retired copy with the segment at this base offset. */
    private void tierAndStopWithARetiredCopyOf(long baseOffset) throws IOException {
        eventually().until(() -> segments(1).last() > baseOffset);
        Path replica = nodes.files(1).root().resolve("partitions/" + NodeFiles.groupOf(orders));
        String segment = "%020d.log".formatted(baseOffset);
        byte[] batches = Files.readAllBytes(replica.resolve(segment));
        nodes.setConfig("orders", "remote.storage.enable", "true");
        nodes.setConfig("orders", "local.retention.ms", "0");
        leaveTheDisks();
        nodes.stop(1);
        Files.write(Files.createDirectory(Path.of(replica + ".retired-1")).resolve(segment), batches);
    }

    /** The other nodes then have that record only in the bucket. Node 3 is stopped, and its replica is rebuilt when it starts. */
    private void leaveOnlyNode3WithTheFirstRecord() throws Exception {
        start(3, Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        produce();
        eventually().until(() -> uploadedEnd() == 1 && segments(3).last() == 1);
        nodes.stop(3);
        nodes.files(3).loseVotes(NodeFiles.groupOf(orders));
        nodes.setConfig("orders", "local.retention.ms", "0");
        produce();
        leaveTheDisks();
    }

    private boolean isRebuilt(int nodeId) {
        return segments(nodeId).first() > 0;
    }

    private boolean hasRetiredCopy(int nodeId) throws IOException {
        return nodes.files(nodeId).partitions().stream().anyMatch(name -> name.contains(".retired-"));
    }

    @Test
    void aLostObjectIsNoticedBeforeAConsumerNeedsItAndResetsNoOffset() throws Exception {
        share(TIERED);
        produce();
        leaveTheDisks();
        Files.delete(objects().get(0));

        awaitNotice(1, "raftlog topic trim orders --partition 0 --before 1 --apply");
        assertThat(fetch(0).getError().getCode()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE.id());
        trim(1);
        eventually().until(() -> nodes.status(1).getNoticesCount() == 0);
    }

    @Test
    void aDamagedLocalBatchIsRepairedFromTheBucket() throws Exception {
        share(Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        produce();
        eventually().until(() -> uploadedEnd() == 1);

        nodes.files(1).flipBit(NodeFiles.groupOf(orders));

        assertThat(readAll()).isEqualTo(acknowledged);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBatchIsNotGivenUpWhileTheBucketCannotBeAsked(boolean sinceTheStart) throws Exception {
        start(1, Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        produce();
        eventually().until(() -> uploadedEnd() == 1);
        Path object = objects().get(0);
        nodes.stop(1);
        Path saved = Files.move(object, folder.resolve("saved"));
        nodes.files(1).flipBit(NodeFiles.groupOf(orders));
        if (!sinceTheStart) {
            nodes.startNode(1);
            awaitNotice(1, "raftlog partition skip");
        }
        Path away = Files.move(bucket(), folder.resolve("away"));
        Files.move(saved, away.resolve(bucket().relativize(object)));
        if (sinceTheStart) {
            nodes.startNode(1);
            awaitNotice(1, "its repair has failed");
        }

        var skip = SkipLostRecordsRequest.newBuilder().setPartition(orders).setToOffset(1);
        assertThat(nodes.client(1)
                        .cluster()
                        .skipLostRecords(skip.build())
                        .getError()
                        .getMessage())
                .contains("could not look for offset 0", "bucket");

        Files.move(away, bucket());
        assertThat(readAll()).isEqualTo(acknowledged);
    }

    @LongRunning("waits until lost objects are noticed")
    @Test
    void theTrimThatGivesUpLostObjectsSparesTheRecordsOnTheDisk() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        nodes.setConfig("orders", "segment.ms", "1");
        nodes.setConfig("orders", "local.retention.ms", "-2");
        produce();
        eventually().until(() -> uploadedEnd() == 3);
        nodes.stop(1);
        FileTree.delete(bucket().resolve("topics"));
        nodes.startNode(1);

        awaitNotice(1, "raftlog topic trim orders --partition 0 --before 1 --apply");
        awaitNotice(1, "gets no uploads of that partition");
        trim(1);

        eventually().until(() -> nodes.status(1).getNoticesCount() == 0 && hasObjectFrom(1));
        assertThat(TestClient.read(fetch(1).getBatches())).startsWith(acknowledged.get(1));
    }

    @Test
    void theRestOfALostObjectIsUploadedFromTheDiskAfterTheTrim() throws Exception {
        share(Map.of("segment.ms", "1"));
        for (long end = 1; end <= 3; end++) {
            produce();
            long rolled = end;
            eventually().until(() -> segments(1).last() == rolled);
        }
        nodes.setConfig("orders", "remote.storage.enable", "true");
        eventually().until(() -> uploadedEnd() == 3);
        assertThat(objects()).hasSize(1);
        nodes.setConfig(
                "orders",
                "local.retention.bytes",
                String.valueOf(Files.size(objects().get(0)) / 2));
        eventually().until(() -> segments(1).first() == 1);
        Files.delete(objects().get(0));

        awaitNotice(1, "raftlog topic trim orders --partition 0 --before 1 --apply");
        trim(1);

        eventually().until(() -> nodes.status(1).getNoticesCount() == 0 && hasObjectFrom(1));
        nodes.setConfig("orders", "local.retention.ms", "0");
        leaveTheDisks();
        assertThat(TestClient.read(fetch(1).getBatches())).startsWith(acknowledged.get(1), acknowledged.get(2));
    }

    @Test
    void anObjectThatIsLargerThanTheHeapIsOnlyDamaged() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        eventually().until(() -> uploadedEnd() == 2);
        Path index = Path.of(objects().get(0).toString().replace(".log", ".index"));
        Path manifest = manifests().get(0);
        for (Path object : List.of(index, manifest)) {
            try (var file = new RandomAccessFile(object.toFile(), "rw")) {
                file.setLength(1L << 32);
            }
        }

        assertThat(fetch(0).getError().getCode()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE.id());
        awaitNotice(1, "does not match the hash in its name");
        eventually().until(() -> !manifests().contains(manifest));
    }

    @Test
    void noObjectIsDeletedWhileAnotherClusterClaimsIt() throws Exception {
        start(1, TIERED);
        produce();
        eventually().until(() -> uploadedEnd() == 1);
        produce();
        leaveTheDisks();
        var store = new DirectoryStore(bucket());
        var id = io.raftlog.model.PartitionId.fromUuid(NodeFiles.groupOf(orders));
        String claim = Claims.write(store, UUID.randomUUID(), Duration.ofHours(1), Map.of(id, 1L));

        trim(3);
        eventually().until(() -> !hasObjectFrom(0));
        assertThat(hasObjectFrom(1)).as("the claimed object").isTrue();

        PartitionId other = TestClient.partition(nodes.create("other", 1, 1, TIERED), 0);
        nodes.append(other, "value");
        eventually().until(() -> Catalog.list(store).size() == 2);
        deleteTopic("orders");
        deleteTopic("other");
        eventually().until(() -> Catalog.list(store).size() == 1);
        assertThat(hasObjectFrom(1)).as("the claimed object").isTrue();

        store.delete(claim);
        eventually()
                .until(() ->
                        store.list("topics/").isEmpty() && Catalog.list(store).isEmpty());
    }

    @Test
    void retentionCoversTheBucketAndSparesWhatAnotherHistoryHasUploaded() throws Exception {
        share(TIERED);
        produce();
        leaveTheDisks();
        Path abandoned = Files.copy(
                objects().get(0), objects().get(0).resolveSibling("%020d-%020d-7-%016x.log".formatted(0, 1, 1)));

        nodes.setConfig("orders", "retention.ms", "1");

        eventually().until(() -> List.of(abandoned).containsAll(objects()));
        eventually()
                .alias("the abandoned object is reported")
                .until(() -> nodes.status(1).getNoticesCount() > 0);
        assertThat(objects()).as("the abandoned object").containsExactly(abandoned);
        awaitNotice(1, "that its log does not list");
    }

    @LongRunning("restarts three nodes several times")
    @Test
    void aReplicaThatHasDivergedWhereTheOthersHaveOnlyTheBucketIsKeptAside() throws Exception {
        start(3, TIERED);
        produce();
        nodes.stop(3);
        nodes.stop(2);
        nodes.files(2).takeSnapshot();
        nodes.startNode(2);
        nodes.append(orders, "the last copy");
        eventually().until(() -> nodes.replica(1, orders).orElseThrow().getHighWatermark() == 2);
        long lostTerm = nodes.replica(1, orders).orElseThrow().getLeaderEpoch();
        nodes.close();
        nodes.files(2).restoreSnapshot();
        nodes.launch(3);
        nodes.startNode(2);
        while (nodes.replica(nodes.leaderOf(orders), orders).orElseThrow().getLeaderEpoch() <= lostTerm) {
            int leader = nodes.leaderOf(orders);
            nodes.stop(leader);
            nodes.startNode(leader);
        }
        produce();
        leaveTheDisks();

        nodes.launch(1);

        eventually().ignoreExceptions().untilAsserted(() -> {
            nodes.supervise();
            assertThat(nodes.status(1).getNoticesList())
                    .extracting(Notice::getCode)
                    .contains(ErrorCode.REPLICA_DIVERGED.id());
        });
    }

    @Test
    void aManifestThatARollbackHasLeftIsReported() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();

        Files.createFile(objects().get(0).resolveSibling("manifest-%010d-%010d-%016x".formatted(99, 0, 1)));

        awaitNotice(1, "manifest-0000000099");
    }

    @LongRunning("waits until a leader gives way")
    @Test
    void aNodeWithAnotherBucketUploadsNothingAndGivesWay() throws Exception {
        start(3, TIERED);
        Path wrong = Files.createDirectory(folder.resolve("wrong"));
        nodes.stop(1);
        nodes.launch(1, Map.of("remote.url", "file://" + wrong)).ready().get();
        nodes.move("orders", 0, List.of(1, 2, 3));

        produce();
        awaitNotice(1, "the other nodes do not use");
        eventually().until(() -> uploadedEnd() == 1);

        assertThat(wrong.resolve("topics")).doesNotExist();
        assertThat(segments(1).first()).isZero();
    }

    @LongRunning("waits until a node reports its bucket")
    @Test
    void aNodeWithAnotherBucketUploadsNoPartitionThatItHasAlone() throws Exception {
        start(3, TIERED);
        produce();
        leaveTheDisks();
        PartitionId alone = TestClient.partition(nodes.create("alone", 1, 1, TIERED), 0);
        nodes.move("alone", 0, List.of(1));
        Path wrong = Files.createDirectory(folder.resolve("wrong"));
        nodes.stop(1);
        nodes.launch(1, Map.of("remote.url", "file://" + wrong)).ready().get();

        nodes.append(alone, "first");
        nodes.append(alone, "second");
        awaitNotice(1, "the other nodes do not use");

        assertThat(wrong.resolve("topics")).doesNotExist();
    }

    @Test
    void aRetryThatCannotBeDownloadedHoldsUpNoOtherJob() throws Exception {
        start(1, Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        try (Admin admin = Admin.create(kafka(Map.of()))) {
            var earliest =
                    new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.GROUP, "jobs"), List.of(earliest)))
                    .all()
                    .get();
        }
        produce();
        try (var worker = new KafkaShareConsumer<>(
                kafka(Map.of("group.id", "jobs", "share.acknowledgement.mode", "explicit")),
                new StringDeserializer(),
                new StringDeserializer())) {
            worker.subscribe(List.of("orders"));
            ConsumerRecord<String, String> old = nextJob(worker);
            nodes.setConfig("orders", "local.retention.ms", "0");
            leaveTheDisks();
            Files.move(bucket(), folder.resolve("away"));
            worker.acknowledge(old, AcknowledgeType.RELEASE);
            worker.commitSync();
            produce();

            for (long next = 1; next < acknowledged.size(); next++) {
                ConsumerRecord<String, String> job = nextJob(worker);
                assertThat(job.offset()).isEqualTo(next);
                worker.acknowledge(job);
            }
            Files.move(folder.resolve("away"), bucket());
            ConsumerRecord<String, String> retried = nextJob(worker);
            assertThat(retried.offset()).isZero();
            assertThat(retried.deliveryCount()).contains((short) 2);
        }
    }

    private final Deque<ConsumerRecord<String, String>> jobs = new ArrayDeque<>();

    private ConsumerRecord<String, String> nextJob(KafkaShareConsumer<String, String> worker) {
        eventually().pollInSameThread().until(() -> {
            if (jobs.isEmpty()) {
                worker.poll(Duration.ofMillis(100)).forEach(jobs::add);
            }
            return !jobs.isEmpty();
        });
        return jobs.remove();
    }

    @Test
    void aMirrorIsCutInsideARemoteSegment() throws Exception {
        Map<String, String> configs = new HashMap<>(TIERED);
        configs.put("mirror.source", "site/id");
        start(3, configs);
        copy(0, "a", "b", "c");
        eventually().until(() -> uploadedEnd() == 3);
        copy(3, "d");
        eventually()
                .until(() -> nodes.runningIds().stream()
                        .allMatch(node -> segments(node).first() == 3));

        var cut = TruncateCopyRequest.newBuilder()
                .setPartition(orders)
                .setSource("site/id")
                .setOffset(2)
                .setEndOffset(4)
                .build();
        eventually()
                .until(() -> !nodes.client(nodes.leaderOf(orders))
                        .broker()
                        .truncateCopy(cut)
                        .hasError());
        copy(2, "x", "y");
        nodes.restartAll();

        assertThat(readAll()).containsExactly("0=a", "1=b", "2=x", "3=y");
    }

    private void copy(long offset, String... values) {
        var request = AppendCopiesRequest.newBuilder().setPartition(orders).setSource("site/id");
        for (int i = 0; i < values.length; i++) {
            request.addBatches(ByteString.copyFrom(
                    RecordBatch.of(TestClient.batch(0, 0, values[i]).putLong(0, offset + i))
                            .asCopy()
                            .buffer()));
        }
        eventually()
                .until(() -> !nodes.client(nodes.leaderOf(orders))
                        .broker()
                        .appendCopies(request.build())
                        .hasError());
    }

    @Test
    void onlyTheSegmentsBeyondTheCopyLagAreUploaded() throws Exception {
        share(Map.of("remote.storage.enable", "true", "segment.ms", "1", "remote.copy.lag.ms", "3600000"));
        for (int records = 1; records <= 2; records++) {
            produce();
            eventually().until(() -> segments(1).last() == nodes.endOffset(orders));
        }
        assertThat(objects()).isEmpty();

        nodes.setConfig("orders", "remote.copy.lag.bytes", "1");

        assertThat(eventually().until(this::uploadedEnd, end -> end > 0)).isEqualTo(1);
    }

    @Test
    void endingTieringNeedsConsentAndDeletesWhatIsOnlyInTheBucket() throws Exception {
        share(TIERED);
        produce();
        leaveTheDisks();

        assertThatThrownBy(() -> nodes.setConfig("orders", "remote.storage.enable", "false"))
                .hasMessageContaining("remote.log.delete.on.disable");
        nodes.setConfig("orders", "remote.log.delete.on.disable", "true");
        nodes.setConfig("orders", "remote.storage.enable", "false");

        eventually().until(() -> nodes.replica(1, orders).orElseThrow().getLogStartOffset() == 1);
        assertThat(TestClient.read(fetch(1).getBatches())).containsExactly(acknowledged.get(1));
    }

    @LongRunning("waits for tiering, and then for compaction")
    @Test
    void aTopicThatWasTieredIsCompacted() throws Exception {
        share(Map.of("remote.storage.enable", "true", "segment.ms", "1"));
        try (var producer = new KafkaProducer<>(kafka(Map.of()), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "key", "old"));
            producer.send(new ProducerRecord<>("orders", "key", "new"));
        }
        eventually().until(() -> uploadedEnd() == 2);

        nodes.setConfig("orders", "remote.log.delete.on.disable", "true");
        nodes.setConfig("orders", "remote.storage.enable", "false");
        nodes.setConfig("orders", "cleanup.policy", "compact");

        eventually().untilAsserted(() -> assertThat(readAll()).containsExactly("1=new"));
    }

    @Test
    void healthFailsWhileAnObjectIsArchived() throws Exception {
        share(TIERED);
        produce();
        produce();
        eventually().until(() -> uploadedEnd() == 2);
        produce();
        leaveTheDisks();
        // It is not the oldest object, which the sweep reads by itself.
        Path object =
                objects().stream().filter(each -> !hasBase(each, 0)).findFirst().orElseThrow();
        long offset = Long.parseLong(object.getFileName().toString().substring(0, 20));
        Path saved = Files.copy(object, folder.resolve("archived"));
        replaceByALoop(object);

        assertThat(fetch(offset).getError().getCode()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE.id());

        awaitNotice(1, "orders/0: consumers cannot read the offsets " + offset + " to ");
        assertThat(nodes.status(1).getNoticesList())
                .extracting(Notice::getCode)
                .containsExactly(ErrorCode.BUCKET_UNAVAILABLE.id());
        leaveTheDisks();
        Files.move(saved, object, StandardCopyOption.ATOMIC_MOVE);
        eventually().until(() -> nodes.status(1).getNoticesCount() == 0);
    }

    /** The object is then listed with its size, and reading it fails without saying that it is missing. */
    private void replaceByALoop(Path object) throws IOException {
        Path target = Path.of("./".repeat((int) Files.size(object)) + object.getFileName());
        Files.move(Files.createSymbolicLink(folder.resolve("loop"), target), object, StandardCopyOption.ATOMIC_MOVE);
    }

    @LongRunning("waits for the timeout of an upload")
    @Test
    void aHungUploadIsReported() throws Exception {
        settings.put("remote.delete.delay.ms", "86400000");
        start(1, TIERED);
        produce();
        leaveTheDisks();
        awaitManifestUpTo(2);
        Path manifest = manifests().getFirst();
        Path pipe = folder.resolve("pipe");
        run("mkfifo", pipe.toString());
        Files.move(pipe, manifest, StandardCopyOption.ATOMIC_MOVE);

        produce();

        eventually().atMost(Duration.ofMinutes(2)).until(() -> nodes.status(1).getNoticesCount() > 0);
        awaitNotice(1, "a request does not finish");
        Files.move(manifest, pipe);
        Files.write(pipe, new byte[0]);
        eventually().until(() -> uploadedEnd() == 3 && nodes.status(1).getNoticesCount() == 0);
    }

    /** Waits until the only manifest says that the uploads up to this offset are committed. */
    private void awaitManifestUpTo(long endOffset) {
        var store = new DirectoryStore(bucket());
        var id = io.raftlog.model.PartitionId.fromUuid(NodeFiles.groupOf(orders));
        var objects = new RemoteLog(new Bucket(() -> store, Bucket.NONE.cache()), id);
        eventually()
                .ignoreExceptions()
                .until(() -> objects.manifests().size() == 1
                        && objects.read(objects.manifests().getFirst())
                                        .getLineage()
                                        .getCommittedEndOffset()
                                == endOffset);
    }

    /** The original has stopped, so its claims lapse, and only its manifest protects its objects. */
    @Test
    void aCloneDeletesNothingOfItsOriginal() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        nodes.stop(1);
        nodes.files(1).takeSnapshot();
        nodes.startNode(1);
        produce();
        leaveTheDisks();
        awaitManifestUpTo(4);
        nodes.stop(1);
        List<Path> original = objects("/0000");
        Path manifest = manifests().getLast();

        nodes.files(1).restoreSnapshot();
        nodes.startNode(1);
        for (int i = 0; i < 3; i++) {
            nodes.append(orders, "of the clone");
        }
        eventually().until(() -> uploadedEnd() == 5);
        List<Path> all = objects();
        trim(5);

        awaitNotice(1, manifest.getFileName().toString());
        eventually()
                .alias("the clone's own objects expire")
                .until(() -> !objects().containsAll(all));
        deleteTopic("orders");
        awaitNotice(1, "the objects of the deleted topic orders stay");
        assertThat(objects(""))
                .as("the objects of the original")
                .containsAll(original)
                .contains(manifest);
    }

    @Test
    void aCloneThatDeletesATopicBeforeItSeesTheBucketDeletesNothingOfItsOriginal() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        nodes.stop(1);
        nodes.files(1).takeSnapshot();
        nodes.startNode(1);
        produce();
        leaveTheDisks();
        awaitManifestUpTo(4);
        nodes.stop(1);
        List<Path> original = objects("");
        Path away = Files.move(bucket(), folder.resolve("away"));

        nodes.files(1).restoreSnapshot();
        nodes.startNode(1);
        nodes.append(orders, "of the clone");
        deleteTopic("orders");
        Files.move(away, bucket());

        awaitNotice(1, "the objects of the deleted topic orders stay");
        assertThat(objects("")).containsAll(original);
    }

    @Test
    void aBucketThatIsWrongForOnePartitionGetsNoUploadsOfAnother() throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        PartitionId other = nodes.createPartition("other", TIERED);
        Path wrong = Files.createDirectory(folder.resolve("wrong"));
        nodes.stop(1);
        nodes.launch(1, Map.of("remote.url", "file://" + wrong)).ready().get();

        nodes.append(other, "value");

        awaitNotice(1, "raftlog topic trim orders --partition 0 --before 1 --apply");
        eventually().until(() -> segments(1, other).last() == 1);
        eventually().during(Duration.ofSeconds(1)).until(() -> !Files.exists(wrong.resolve("topics")));
        trim(1);
        eventually().until(() -> Catalog.list(new DirectoryStore(wrong)).size() == 2);
    }

    @LongRunning("recovers from a lost checkpoint")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEmptyBucketMovesNoLogStartAfterARecovery(boolean isGone) throws Exception {
        start(1, TIERED);
        produce();
        leaveTheDisks();
        nodes.stop(1);
        nodes.files(1).loseCheckpoint(NodeFiles.groupOf(orders));
        Path away = Files.move(bucket().resolve("topics"), folder.resolve("away"));
        nodes.launch(1);
        recover();

        awaitNotice(
                1, "Or confirm that the log begins there: raftlog topic trim orders --partition 0 --before 1 --apply");
        assertThat(fetch(0).getError().getCode()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE.id());
        assertThat(bucket().resolve("topics")).doesNotExist();

        if (isGone) {
            trim(1);
            eventually().until(() -> hasObjectFrom(1) && nodes.status(1).getNoticesCount() == 0);
            assertThat(TestClient.read(fetch(1).getBatches())).containsExactly(acknowledged.get(1));
        } else {
            Files.move(away, bucket().resolve("topics"));
            assertThat(readAll()).isEqualTo(acknowledged);
        }
    }

    private void recover() {
        var cluster = nodes.client(1).cluster();
        eventually().ignoreExceptions().until(() -> {
            RecoverResponse plan = cluster.recover(RecoverRequest.getDefaultInstance());
            var apply = RecoverRequest.newBuilder().setPlanId(plan.getPlanId()).setApply(true);
            return plan.getPartitionsCount() == 1
                    && !cluster.recover(apply.build()).hasError();
        });
    }

    /** The leader's upload ends beyond the records of node 3, and the entry that lists it follows those that node 3 refuses. */
    @LongRunning("fills three file systems")
    @Timeout(600)
    @Test
    void theNodeThatFillsFirstInAnOutageRecoversByItself() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "mounting needs root");
        List<Path> volumes = new ArrayList<>();
        try {
            for (int node = 1; node <= 3; node++) {
                Path volume = Files.createDirectory(folder.resolve("node-" + node));
                run("mount", "-t", "tmpfs", "-o", "size=" + (node == 3 ? 120 : 180) + "m", "node", volume.toString());
                volumes.add(volume);
            }
            settings.put("disk.ballast.bytes", "0");
            start(3, Map.of("remote.storage.enable", "true", "local.retention.ms", "21600000"));
            nodes.move("orders", 0, List.of(1, 2, 3));
            nodes.awaitStable();
            Files.move(bucket(), folder.resolve("away"));
            String value = "x".repeat(500_000);
            eventually()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> nodes.client(nodes.leaderOf(orders))
                                    .produce(orders, TestClient.batch(nodes.newProducerId(), 0, value))
                                    .getError()
                                    .getCode()
                            == ErrorCode.STORAGE_FULL.id());
            long end = nodes.endOffset(orders);
            assertThat(nodes.replica(3, orders).orElseThrow().getHighWatermark())
                    .isLessThan(end);

            Files.move(folder.resolve("away"), bucket());

            eventually()
                    .alias("node 3 catches up")
                    .until(() -> nodes.replica(3, orders)
                            .filter(replica -> replica.getHighWatermark() >= end)
                            .isPresent());
            eventually()
                    .until(() -> nodes.runningIds().stream()
                            .allMatch(node -> nodes.status(node).getNoticesCount() == 0));
            nodes.restartAll();
            nodes.move("orders", 0, List.of(3, 1, 2));
            eventually().until(() -> nodes.leaderOf(orders) == 3);
            assertThat(readAll()).hasSize((int) nodes.endOffset(orders));
        } finally {
            nodes.close();
            for (Path volume : volumes) {
                run("umount", "--lazy", volume.toString());
            }
        }
    }

    private static void run(String... command) throws Exception {
        assertThat(new ProcessBuilder(command).inheritIO().start().waitFor())
                .as("%s", List.of(command))
                .isZero();
    }

    private void deleteTopic(String name) {
        var request = DeleteTopicRequest.newBuilder().setName(name).build();
        assertThat(nodes.anyClient().cluster().deleteTopic(request).hasError()).isFalse();
    }

    private static boolean hasBase(Path object, long baseOffset) {
        return object.getFileName().toString().startsWith("%020d".formatted(baseOffset));
    }

    private boolean hasObjectFrom(long baseOffset) throws IOException {
        return objects().stream().anyMatch(object -> hasBase(object, baseOffset));
    }

    private void produce() {
        String value = "value " + acknowledged.size();
        acknowledged.add(nodes.append(orders, value) + "=" + value);
    }

    /** Waits until all records so far are only in the bucket. It writes one more, because the last batch stays. */
    private void leaveTheDisks() {
        long end = nodes.endOffset(orders);
        eventually()
                .until(() -> uploadedEnd() == end
                        && nodes.runningIds().stream()
                                .allMatch(node -> segments(node).last() == end));
        produce();
        eventually()
                .until(() -> nodes.runningIds().stream()
                        .allMatch(node -> segments(node).first() == end));
    }

    /** The base offsets of a node's segment files. */
    private NavigableSet<Long> segments(int nodeId) {
        return segments(nodeId, orders);
    }

    private NavigableSet<Long> segments(int nodeId, PartitionId partition) {
        String[] names = nodes.files(nodeId)
                .root()
                .resolve("partitions/" + NodeFiles.groupOf(partition))
                .toFile()
                .list();
        return Stream.of(Objects.requireNonNull(names))
                .filter(name -> name.endsWith(".log"))
                .map(name -> Long.valueOf(name.replace(".log", "")))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private List<Path> objects() throws IOException {
        return objects(".log");
    }

    private List<Path> manifests() throws IOException {
        return objects("/manifest-");
    }

    private List<Path> objects(String keyPart) throws IOException {
        return new DirectoryStore(bucket())
                .list("topics/" + ByteStrings.uuid(orders.getTopicId())).keySet().stream()
                        .filter(key -> key.contains(keyPart))
                        .map(bucket()::resolve)
                        .toList();
    }

    private long uploadedEnd() throws Exception {
        try (Admin admin = Admin.create(kafka(Map.of()))) {
            return offset(admin, OffsetSpec.latestTiered()) + 1;
        }
    }

    private FetchedPartition fetch(long offset) {
        return nodes.client(nodes.leaderOf(orders)).fetch(orders, offset, 0);
    }

    /** Reads with the SDK's protocol. No fetch waits for records, and none may come back empty before the end. */
    private List<String> readAll() {
        List<String> records = new ArrayList<>();
        long end = nodes.endOffset(orders);
        for (long next = 0; next < end; ) {
            long from = next;
            ByteString batches = eventually()
                    .until(() -> fetch(from), response -> !response.hasError())
                    .getBatches();
            records.addAll(TestClient.read(batches));
            for (RecordBatch batch : RecordBatches.in(batches.asReadOnlyByteBuffer())) {
                next = batch.nextOffset();
            }
        }
        return records;
    }

    private List<String> consume(String isolation, int count) {
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(
                kafka(Map.of("isolation.level", isolation, "auto.offset.reset", "none")),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(ORDERS));
            consumer.seek(ORDERS, 0);
            eventually().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() > count;
            });
        }
        return values.subList(0, count);
    }

    private void trim(long before) throws Exception {
        try (Admin admin = Admin.create(kafka(Map.of()))) {
            admin.deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(before)))
                    .all()
                    .get();
        }
    }

    private static long offset(Admin admin, OffsetSpec position) throws Exception {
        return admin.listOffsets(Map.of(ORDERS, position))
                .partitionResult(ORDERS)
                .get()
                .offset();
    }

    private Map<String, Object> kafka(Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(own);
        all.put(
                "bootstrap.servers",
                nodes.node(Collections.min(nodes.runningIds()))
                        .kafkaAddress()
                        .orElseThrow()
                        .toString());
        return all;
    }

    private void awaitNotice(int nodeId, String text) {
        eventually()
                .untilAsserted(() -> assertThat(nodes.status(nodeId).getNoticesList())
                        .extracting((Notice notice) -> notice.getMessage() + "; " + notice.getHint())
                        .anyMatch(notice -> notice.contains(text)));
    }
}
