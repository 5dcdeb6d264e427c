package io.raftlog.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.budget.HeapShare;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.fault.hostile.Attack;
import io.raftlog.fault.hostile.GrpcFrames;
import io.raftlog.fault.hostile.KafkaFrames;
import io.raftlog.fault.hostile.Victim;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills a node's heap budgets ({@link HeapShare}) at the same time. The node process has 384 MiB of heap, and exits if
 * it runs out of memory.
 */
@LongRunning("opens a thousand replicas")
class FullHeapTest {
    private static final int PARTITIONS = Integer.getInteger("raftlog.partitions", 950);
    private static final String TOPIC = "wide";
    private static final String NARROW_TOPIC = "narrow";
    private static final int CONCURRENCY = 64;
    private static final Set<HeapShare> STATE = EnumSet.range(HeapShare.REPLICAS, HeapShare.FETCH_SESSIONS);

    /** Classes that have instances only during a checkpoint of the metadata, or while a lag is computed. */
    private static final List<String> BUSY = List.of("MetadataStateMachine$SnapshotCheckpoint", "GroupOffsets$Offset");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final SoftAssertions softly = new SoftAssertions();
    private LocalCluster cluster;
    private final List<Socket> sockets = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        closeSockets();
        cluster.end();
    }

    @Test
    void aNodeWhoseStateIsFullSurvivesAllFloodsAtOnce() throws Exception {
        cluster = LocalCluster.create(
                folder,
                LocalCluster.Layout.DEFAULT
                        .withNodes(1)
                        .withFirstPort(TestPorts.nextCluster())
                        // Most connections are idle while the producers fill their share.
                        .withConfig(
                                Map.of("group.session.timeout.ms", "600000", "connections.max.idle.ms", "3600000")));
        cluster.start();
        Victim victim = Victim.of(cluster, 1, "hostile", Victim.PARTITIONS);
        printHeap("the start");

        fillState();
        long stateBytes = heapAtRest("all state");
        softly.assertThat(stateBytes).isLessThan(bytes(STATE) + bytes(Set.of(HeapShare.BASE)));

        fillConnections();
        softly.assertThat(heapAtRest("all connections") - stateBytes)
                .isLessThan(bytes(EnumSet.range(HeapShare.KAFKA_CONNECTIONS, HeapShare.GRPC_CALLS)));

        List<CompletableFuture<Void>> floods = Stream.of(
                        Attack.STALLED_REQUESTS,
                        Attack.UNREAD_RESPONSES,
                        Attack.HUGE_LISTS,
                        Attack.TAGGED_FIELDS,
                        Attack.DECOMPRESSION_BOMBS,
                        Attack.HTTP2_FLOODS)
                .map(attack -> CompletableFuture.runAsync(
                        () -> victim.endure(attack, new Random(1)), task -> new Thread(task).start()))
                .toList();
        while (!floods.stream().allMatch(CompletableFuture::isDone)) {
            printHeap("some of the floods");
            CompletableFuture.allOf(floods.toArray(CompletableFuture[]::new))
                    .exceptionally(failure -> null)
                    .completeOnTimeout(null, 5, TimeUnit.SECONDS)
                    .join();
        }
        floods.forEach(flood -> softly.assertThatCode(flood::join).doesNotThrowAnyException());
        closeSockets();

        assertThat(cluster.node(1).state()).isEqualTo(NodeState.RUNNING);
        victim.endure(Attack.NOISE, new Random(1));
        softly.assertAll();
    }

    private void fillState() throws Exception {
        try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
            client.admin()
                    .createTopic(NewTopic.of(NARROW_TOPIC).withPartitions(3).withReplicationFactor(1))
                    .join();
            client.admin()
                    .createTopic(NewTopic.of(TOPIC).withPartitions(PARTITIONS).withReplicationFactor(1))
                    .join();
        }
        await().atMost(Duration.ofMinutes(10))
                .pollInterval(Duration.ofSeconds(2))
                .until(() -> metric("raftlog_replicas", "role=\"leader\"") >= PARTITIONS + Victim.PARTITIONS + 3);
        printHeap("replicas");
        connectToKafka(CONCURRENCY);
        fill(HeapShare.PRODUCERS, 0.75, 8, 9, FullHeapTest::newProducer);
        fill(HeapShare.GROUPS, 0.2, CONCURRENCY, 8, group -> commit(group, 1, ""));
        fill(HeapShare.GROUPS, 0.7, 16, 1, FullHeapTest::newMember);
        fill(HeapShare.GROUPS, 0.9, 2, 8, group -> commit(group, 20, "x".repeat(4_000)));
        fill(HeapShare.OFFSETS, 0.95, 2, 8, group -> commit(1_000 + group, PARTITIONS, ""));
        fill(
                HeapShare.TRANSACTIONS,
                0.3,
                CONCURRENCY,
                4,
                id -> new InitProducerIdRequestData()
                        .setTransactionalId("transactional-id-" + id)
                        .setTransactionTimeoutMs(60_000));
        fill(HeapShare.CONFIGS, 0.9, 1, 1, FullHeapTest::longSetting);
        fill(HeapShare.FETCH_SESSIONS, 0.7, 1, 12, session -> newSession());
    }

    /** Sends requests, on several connections at a time, until this fraction of the share is used. */
    private void fill(HeapShare share, double fraction, int connections, int version, IntFunction<ApiMessage> request)
            throws Exception {
        double target = fraction * budget("limit_bytes", share);
        double used = budget("used_bytes", share);
        int sent = 0;
        // Give up only after several rounds without growth, because some metrics lag by one scrape.
        for (int unchanged = 0; used < target && unchanged < 4; ) {
            for (int round = 0; round < 5; round++) {
                for (Socket socket : sockets.subList(0, connections)) {
                    socket.getOutputStream().write(KafkaFrames.request(request.apply(sent++), version));
                }
                for (Socket socket : sockets.subList(0, connections)) {
                    skipResponse(socket);
                }
            }
            double before = used;
            used = budget("used_bytes", share);
            unchanged = used > before ? 0 : unchanged + 1;
        }
        softly.assertThat(used).as("use of %s", share).isGreaterThanOrEqualTo(target);
        printHeap(sent + " requests for " + share.label() + " " + (long) used);
    }

    private static ApiMessage newProducer(int producerId) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        List<PartitionProduceData> batches = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new PartitionProduceData()
                        .setIndex(partition)
                        .setRecords(MemoryRecords.withIdempotentRecords(
                                Compression.NONE, producerId, (short) 0, 0, new SimpleRecord(new byte[1]))))
                .toList();
        request.topicData().add(new TopicProduceData().setName(TOPIC).setPartitionData(batches));
        return request;
    }

    private static ApiMessage newMember(int group) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId("members-" + group)
                .setMemberId(new UUID(0, group).toString())
                .setRebalanceTimeoutMs(60_000)
                .setTopicPartitions(List.of())
                .setSubscribedTopicNames(List.of(NARROW_TOPIC));
    }

    private static ApiMessage commit(int group, int partitions, String metadata) {
        List<OffsetCommitRequestPartition> offsets = IntStream.range(0, partitions)
                .mapToObj(partition -> new OffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedMetadata(metadata))
                .toList();
        return new OffsetCommitRequestData()
                .setGroupId("group-" + group)
                .setTopics(List.of(new OffsetCommitRequestTopic().setName(TOPIC).setPartitions(offsets)));
    }

    private static ApiMessage longSetting(int group) {
        var resource = new AlterConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName("group-" + group);
        resource.configs()
                .add(new AlterableConfig()
                        .setName("consumer.session.timeout.ms")
                        .setValue(" ".repeat(30_000) + "50000"));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }

    private static ApiMessage newSession() {
        List<FetchPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new FetchPartition().setPartition(partition))
                .toList();
        return new FetchRequestData()
                .setSessionEpoch(0)
                .setTopics(List.of(new FetchTopic().setTopic(TOPIC).setPartitions(partitions)));
    }

    private void fillConnections() throws Exception {
        connectToKafka((int) budget("limit_slots", HeapShare.KAFKA_CONNECTIONS) - sockets.size());
        printHeap(sockets.size() + " Kafka connections");
        // Stay below the limit: the node connects to itself to check its address, which would evict one of these
        // connections.
        long connections = (long) budget("limit_slots", HeapShare.GRPC_CONNECTIONS) - 8;
        long callsEach = (long) budget("limit_slots", HeapShare.GRPC_CALLS) / connections;
        for (int i = 0; i < connections; i++) {
            Socket socket = connect(cluster.node(1).address());
            socket.getOutputStream().write(GrpcFrames.preface());
            assertThat(socket.getInputStream().read()).isNotNegative();
            for (int call = 0; call < callsEach; call++) {
                socket.getOutputStream()
                        .write(GrpcFrames.call(2 * call + 1, BrokerGrpc.getProduceMethod(), 2, new byte[1]));
            }
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> budget("used_slots", HeapShare.GRPC_CALLS) > 0.8 * (double) (connections * callsEach));
        printHeap(connections + " gRPC connections with " + callsEach + " calls each");
    }

    private void connectToKafka(int connections) throws IOException {
        for (int i = 0; i < connections; i++) {
            Socket socket = connect(NodeAddress.parse(cluster.kafkaServers()));
            socket.getOutputStream().write(KafkaFrames.request(new ApiVersionsRequestData(), 0));
            skipResponse(socket);
        }
    }

    private Socket connect(NodeAddress port) throws IOException {
        var socket = new Socket(port.host(), port.port());
        sockets.add(socket);
        socket.setSoTimeout(120_000);
        return socket;
    }

    private static void skipResponse(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        in.skipNBytes(in.readInt());
    }

    private void closeSockets() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private static long bytes(Set<HeapShare> shares) {
        return shares.stream()
                .mapToLong(share -> share.bytes(HeapShare.MIN_HEAP))
                .sum();
    }

    private double budget(String name, HeapShare share) throws IOException {
        return metric("raftlog_budget_" + name, "budget=\"" + share.label() + "\"");
    }

    private double metric(String name, String label) throws IOException {
        try (InputStream page = URI.create("http://" + cluster.node(1).httpAddress() + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + "{") && line.contains(label))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("no metric " + name + " " + label));
        }
    }

    /**
     * Returns the node's live heap in bytes, once it writes no checkpoint and computes no lag. Both take heap that has
     * no share. Each scrape of the metrics may start a report on the lag of all groups, which outlasts it by seconds.
     */
    private long heapAtRest(String after) {
        return totalBytes(await().atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .until(() -> printHeap(after), histogram -> !isBusy(histogram)));
    }

    /**
     * Returns the class histogram of the node's live heap. Also prints the total, because the code's memory estimates
     * are based on these numbers.
     */
    private String printHeap(String after) throws IOException {
        Process jcmd = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        cluster.node(1).pid().orElseThrow().toString(),
                        "GC.class_histogram")
                .start();
        String histogram = new String(jcmd.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(histogram)
                .as("the heap of a node that still runs; see %s", folder)
                .contains("Total");
        System.out.printf(
                Locale.ROOT,
                "%,d KiB of live heap after %s%s%n",
                totalBytes(histogram) >> 10,
                after,
                isBusy(histogram) ? ", while busy" : "");
        return histogram;
    }

    private static boolean isBusy(String histogram) {
        return histogram.lines().anyMatch(line -> BUSY.stream().anyMatch(line::endsWith));
    }

    private static long totalBytes(String histogram) {
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
}
