package io.raftlog.fault.hostile;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grpc.CallOptions;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.OwnedPartitions;
import io.raftlog.protocol.v1.Subscription;
import io.raftlog.record.RecordBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * The kinds of hostile callers. The sizes are chosen for a node with 384 MiB of heap.
 *
 * <p>Immutable.
 */
public enum Attack {
    /** Short regular expressions that compile to huge programs, in every request that takes a pattern. */
    PATTERNS(Attack::patterns),
    /** Millions of empty tagged fields in a request header. */
    TAGGED_FIELDS(Attack::taggedFields),
    /** Lists with more entries than a request may have: flat, nested and compressed. */
    HUGE_LISTS(Attack::hugeLists),
    /** Requests that repeat one name many times, where each occurrence asks for a large response. */
    REPEATED_NAMES(Attack::repeatedNames),
    /**
     * Requests with lists whose keys are equal or have the same hash code. The keys collide in the parsed request, or
     * in the response that the node builds.
     */
    COLLIDING_KEYS(Attack::collidingKeys),
    /**
     * Small requests that need far more memory than their size: an offset commit whose long group id is copied into the
     * key of each offset, and dry runs that create many partitions.
     */
    AMPLIFIED_REQUESTS(Attack::amplifiedRequests),
    /**
     * Small batches that decompress to the maximum size, in every codec. Concurrent ListOffsets requests then search
     * these batches by timestamp.
     */
    DECOMPRESSION_BOMBS(Attack::decompressionBombs),
    /** Batches with another producer's id. One of them also has a payload that cannot be decompressed. */
    FORGED_BATCHES(Attack::forgedBatches),
    /** Log injection: a client id that contains a newline and a forged log line. */
    FORGED_LOG_LINES(Attack::forgedLogLines),
    /** Names that attempt path traversal, and requests for a replica's files from an unknown node. */
    PATHS(Attack::paths),
    /** Proposals, appends and votes from an unknown node, and from a caller that poses as another node. */
    FORGED_RAFT_FRAMES(Attack::forgedRaftFrames),
    /** Large requests that never end, on all ports at once. */
    STALLED_REQUESTS(Attack::stalledRequests),
    /** Requests whose responses are never read. */
    UNREAD_RESPONSES(Attack::unreadResponses),
    /** More connections than a port admits, on all ports at once. */
    IDLE_CONNECTIONS(Attack::idleConnections),
    /**
     * Thousands of Kafka clients that each make a request and stay connected. They share a few addresses, like clients
     * behind a proxy.
     */
    MANY_CLIENTS(Attack::manyClients),
    /** HTTP requests that stall after their first byte, within their headers, or before their body. */
    SLOW_HTTP(Attack::slowHttp),
    /** Floods of HTTP/2 frames that cost the caller less than the node. */
    HTTP2_FLOODS(Attack::http2Floods),
    /** Random bytes, impossible lengths and serialized Java objects, sent alone or after a valid preamble or header. */
    NOISE(Attack::noise),
    /** New group members and idempotent producers, added until the node refuses more. */
    STATE_FLOOD(Attack::stateFlood),
    /**
     * One request that creates a hundred topics, and many Metadata requests that all try to auto-create the same topic.
     */
    TOPIC_FLOOD(Attack::topicFlood),
    /**
     * More concurrent metadata changes than the Raft port has threads, and Metadata requests that auto-create missing
     * topics.
     */
    PROPOSAL_FLOOD(Attack::proposalFlood);

    /**
     * The number of connections of {@link #MANY_CLIENTS}. It is enough for more than 1,000 connections from each of the
     * attacker's three addresses.
     */
    public static final int CLIENTS = 3_100;

    private static final String FORGED_LINE = "2026-01-01T00:00:00.000Z ERROR [main] i.r.b.Node: forged line";

    /** The beginning of the ids of all groups that the attacks use. */
    static final String GROUP = "hostile";

    private static final int MIB = 1 << 20;
    /**
     * The number of concurrent copies of an expensive request. It exceeds the number of request threads of a small
     * node.
     */
    private static final int CONCURRENCY = 8;

    private interface Launcher {
        void launch(Target target, Attacker attacker, Random random) throws IOException;
    }

    @SuppressWarnings("ImmutableEnumChecker") // A reference to a static method has no state.
    private final Launcher launcher;

    Attack(Launcher launcher) {
        this.launcher = launcher;
    }

    /** Whether the attack has a lasting effect: it leaves topics or settings behind, or exhausts a cluster limit. */
    public boolean leavesState() {
        return this == STATE_FLOOD || this == TOPIC_FLOOD || this == PROPOSAL_FLOOD;
    }

    void launch(Target target, Attacker attacker, Random random) throws IOException {
        launcher.launch(target, attacker, random);
    }

    private static void patterns(Target target, Attacker attacker, Random random) throws IOException {
        for (String pattern : List.of(
                "((a{1000}){1000}){1000}",
                "(((a{1,99}){1,99}){1,99}){1,99}",
                "(a{999})".repeat(3_000),
                "(".repeat(10_000) + ")".repeat(10_000))) {
            var list = new ListTransactionsRequestData().setTransactionalIdPattern(pattern);
            attacker.request(target.kafka(), CONCURRENCY, KafkaFrames.request(list, 2));
            var join = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId("member")
                    .setRebalanceTimeoutMs(1_000)
                    .setTopicPartitions(List.of())
                    .setSubscribedTopicRegex(pattern);
            attacker.request(target.kafka(), 1, KafkaFrames.request(join, 1));
            var heartbeat = GroupHeartbeatRequest.newBuilder()
                    .setGroupId(GROUP)
                    .setMemberId(ByteStrings.of(new UUID(random.nextLong(), random.nextLong())))
                    .setRebalanceTimeoutMs(1_000)
                    .setOwned(OwnedPartitions.getDefaultInstance())
                    .setSubscription(Subscription.newBuilder().setPattern(pattern))
                    .build();
            attacker.call(GroupsGrpc.getGroupHeartbeatMethod(), heartbeat, CallOptions.DEFAULT);
        }
    }

    private static void taggedFields(Target target, Attacker attacker, Random random) throws IOException {
        for (int fields : List.of(4_000_000, 8_000_000, 15_000_000)) {
            ByteBuffer request = ByteBuffer.allocate(32 + 2 * fields);
            request.putInt(request.capacity() - Integer.BYTES)
                    .putShort(ApiKeys.API_VERSIONS.id)
                    .putShort((short) 3)
                    .putInt(1)
                    .putShort((short) 0);
            // Only the number of tagged fields is written. The rest of the array is zeros, and each pair of zero bytes
            // encodes an empty tagged field.
            ByteUtils.writeUnsignedVarint(fields, request);
            attacker.request(target.kafka(), 1, request.array());
        }
    }

    private static void hugeLists(Target target, Attacker attacker, Random random) throws IOException {
        var emptyEntries = ListOffsetsRequest.newBuilder()
                .addAllPartitions(Collections.nCopies(
                        8_000_000, io.raftlog.protocol.v1.ListOffsetsPartition.getDefaultInstance()))
                .build();
        for (CallOptions options : List.of(CallOptions.DEFAULT, CallOptions.DEFAULT.withCompression("gzip"))) {
            attacker.call(BrokerGrpc.getListOffsetsMethod(), emptyEntries, options);
        }
        attacker.request(target.kafka(), 1, metadata(target.topic(), 60_000));
        attacker.request(target.kafka(), 1, metadata("", 8_000_000));
        attacker.request(target.kafka(), 1, listOffsets(target, -1, 1_000_000));
        var group =
                new OffsetFetchRequestGroup().setTopics(Collections.nCopies(30_000, new OffsetFetchRequestTopics()));
        var nested = new OffsetFetchRequestData().setGroups(Collections.nCopies(100, group));
        attacker.request(target.kafka(), CONCURRENCY, KafkaFrames.request(nested, 8));
    }

    private static void repeatedNames(Target target, Attacker attacker, Random random) throws IOException {
        var topics = GetMetadataRequest.newBuilder().addAllTopics(Collections.nCopies(60_000, target.topic()));
        attacker.call(ClusterGrpc.getGetMetadataMethod(), topics.build(), CallOptions.DEFAULT);
        var topic = new DescribeConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName(target.topic());
        var configs = new DescribeConfigsRequestData()
                .setIncludeDocumentation(true)
                .setResources(Collections.nCopies(30_000, topic));
        attacker.request(target.kafka(), 1, metadata(target.topic(), 30_000));
        attacker.request(target.kafka(), CONCURRENCY, KafkaFrames.request(configs, 4));
    }

    private static void collidingKeys(Target target, Attacker attacker, Random random) throws IOException {
        // Replace the request's empty topic list with topics that have no name and no partitions. Each such topic is
        // encoded as six zero bytes.
        int topics = 8_000;
        byte[] empty = KafkaFrames.unframed(new ProduceRequestData().setAcks((short) -1), 3, "hostile");
        ByteBuffer produce =
                ByteBuffer.allocate(empty.length + 6 * topics).put(empty).putInt(empty.length - Integer.BYTES, topics);
        attacker.request(target.kafka(), CONCURRENCY, KafkaFrames.framed(produce.array()));

        // "Aa" and "BB" have the same hash code, so all equally long strings built from these two blocks collide.
        List<String> names = IntStream.range(1 << 12, 1 << 13)
                .mapToObj(
                        bits -> Integer.toBinaryString(bits).replace("0", "Aa").replace("1", "BB"))
                .toList();
        var metadata = new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(names.stream()
                        .map(name -> new MetadataRequestTopic().setName(name))
                        .toList());
        attacker.request(target.kafka(), CONCURRENCY, KafkaFrames.request(metadata, 4));
        attacker.request(
                target.kafka(), 1, KafkaFrames.request(new DeleteGroupsRequestData().setGroupsNames(names), 2));
        attacker.request(target.kafka(), 1, KafkaFrames.request(new DeleteTopicsRequestData().setTopicNames(names), 5));
    }

    private static void amplifiedRequests(Target target, Attacker attacker, Random random) throws IOException {
        var partition = new OffsetCommitRequestPartition().setPartitionIndex(target.partition());
        var topic = new OffsetCommitRequestTopic()
                .setName(target.topic())
                .setPartitions(Collections.nCopies(20_000, partition));
        var commit =
                new OffsetCommitRequestData().setGroupId("g".repeat(32_000)).setTopics(List.of(topic));
        attacker.request(target.kafka(), 1, KafkaFrames.request(commit, 8));

        var dryRun = new CreateTopicsRequestData().setValidateOnly(true);
        for (int i = 0; i < 100; i++) {
            dryRun.topics()
                    .add(new CreatableTopic()
                            .setName("dry-run-" + i)
                            .setNumPartitions(500)
                            .setReplicationFactor((short) 1));
        }
        attacker.request(target.kafka(), 2 * CONCURRENCY, KafkaFrames.request(dryRun, 5));
    }

    private static byte[] metadata(String topic, int times) {
        var topics = Collections.nCopies(times, new MetadataRequestTopic().setName(topic));
        return KafkaFrames.request(new MetadataRequestData().setTopics(topics), 1);
    }

    private static byte[] listOffsets(Target target, long timestamp, int times) {
        var partition =
                new ListOffsetsPartition().setPartitionIndex(target.partition()).setTimestamp(timestamp);
        var topic = new ListOffsetsTopic().setName(target.topic()).setPartitions(Collections.nCopies(times, partition));
        return KafkaFrames.request(new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(topic)), 1);
    }

    private static void decompressionBombs(Target target, Attacker attacker, Random random) throws IOException {
        byte[] zeros = new byte[RecordBatch.MAX_UNCOMPRESSED_BYTES - 64];
        List<byte[]> bombs = new ArrayList<>();
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd")) {
            // Use a future timestamp, so that the searches by timestamp find the decompression bombs and not the
            // records of the well-behaved client (Bystander).
            long timestamp = System.currentTimeMillis() + Duration.ofMinutes(10).toMillis();
            byte[] bomb = produce(
                    target,
                    MemoryRecords.withRecords(Compression.of(codec).build(), new SimpleRecord(timestamp, zeros)));
            bombs.add(bomb);
            attacker.request(target.kafka(), 1, bomb);
            attacker.awaitResponses();
            attacker.request(target.kafka(), 1, listOffsets(target, timestamp, CONCURRENCY));
            attacker.request(target.kafka(), CONCURRENCY, listOffsets(target, timestamp, 1));
        }
        for (byte[] bomb : bombs) {
            attacker.request(target.kafka(), CONCURRENCY / bombs.size(), bomb);
        }
    }

    private static byte[] produce(Target target, MemoryRecords batch) {
        return KafkaFrames.produce(target.topic(), target.partition(), batch);
    }

    private static void forgedBatches(Target target, Attacker attacker, Random random) throws IOException {
        var record = new SimpleRecord(System.currentTimeMillis(), randomBytes(random, 100));
        ByteBuffer garbage =
                MemoryRecords.withRecords(Compression.gzip().build(), record).buffer();
        ByteBuffer sealed = RecordBatch.of(garbage.put(RecordBatch.HEADER_BYTES, randomBytes(random, 50)))
                .writtenBy(1, (short) 0, 0);
        for (MemoryRecords batch : List.of(
                MemoryRecords.readableRecords(sealed),
                MemoryRecords.withIdempotentRecords(Compression.NONE, 1, (short) 0, 0, record),
                MemoryRecords.withTransactionalRecords(Compression.NONE, 1, (short) 0, 1, record))) {
            attacker.request(target.kafka(), 1, produce(target, batch));
        }
    }

    private static void forgedLogLines(Target target, Attacker attacker, Random random) throws IOException {
        var join = new JoinGroupRequestData()
                .setGroupId(GROUP + "-classic")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(6_000)
                .setRebalanceTimeoutMs(1_000);
        join.protocols().add(new JoinGroupRequestProtocol().setName("range"));
        attacker.request(target.kafka(), 1, KafkaFrames.framed(KafkaFrames.unframed(join, 4, "x\n" + FORGED_LINE)));
    }

    private static void paths(Target target, Attacker attacker, Random random) throws IOException {
        List<String> names = List.of("../x", "..", ".", "/tmp/x", "a/b", "a\\b", "a\0b", "a\nb", "a".repeat(250));
        attacker.request(target.kafka(), 1, createTopics(names.stream()));
        for (String name : names) {
            var create = CreateTopicRequest.newBuilder().setName(name).build();
            attacker.call(ClusterGrpc.getCreateTopicMethod(), create, CallOptions.DEFAULT);
            attacker.stall(target.http(), 1, ascii("GET /" + name + " HTTP/1.1\r\nHost: h\r\n\r\n"));
        }
        byte[] handshake = RaftFrames.open(target.clusterId(), RaftFrames.UNKNOWN_NODE);
        for (String method : List.of("partition-seeds", "metadata-seeds")) {
            attacker.request(target.raft(), 1, Bytes.concat(handshake, RaftFrames.stream(method)));
        }
    }

    /** Returns a CreateTopics request with a timeout of zero, so that the node does not wait for leaders. */
    private static byte[] createTopics(Stream<String> names) {
        var request = new CreateTopicsRequestData().setTimeoutMs(0);
        names.forEach(name -> request.topics()
                .add(new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1)));
        return KafkaFrames.request(request, 5);
    }

    private static void forgedRaftFrames(Target target, Attacker attacker, Random random) throws IOException {
        UUID metadata = RaftFrames.metadataGroup(target.clusterId());
        UUID partition = new PartitionId(target.topicId(), target.partition()).asUuid();
        for (int sender : senders(target)) {
            for (UUID group : List.of(metadata, partition)) {
                for (byte[] frame : List.of(
                        RaftFrames.propose(group, new byte[] {(byte) 0xff}),
                        RaftFrames.append(group, sender, target.nodeId(), Long.MAX_VALUE),
                        RaftFrames.vote(group, sender, target.nodeId(), Long.MAX_VALUE),
                        RaftFrames.preVote(group, sender, target.nodeId(), Long.MAX_VALUE))) {
                    attacker.request(target.raft(), 1, Bytes.concat(RaftFrames.preamble(), frame));
                    attacker.request(
                            target.raft(), 1, Bytes.concat(RaftFrames.open(target.clusterId(), sender), frame));
                }
            }
            // Wait for the responses before continuing with the next sender id. Otherwise the connections would exceed
            // the port's limit, and the node would evict them before it reads their frames.
            attacker.awaitResponses();
        }
    }

    /** Returns the node ids that the attacker claims on the Raft port: an unknown id, and the id of each real node. */
    private static int[] senders(Target target) {
        return IntStream.concat(
                        IntStream.of(RaftFrames.UNKNOWN_NODE),
                        target.nodes().stream().mapToInt(id -> id))
                .toArray();
    }

    private static void stalledRequests(Target target, Attacker attacker, Random random) throws IOException {
        attacker.stall(target.kafka(), 12, unfinished(32 * MIB, 1_100_000));
        attacker.stall(target.kafka(), 70, unfinished(1_000_000, 600_000));
        byte[] call = GrpcFrames.call(1, BrokerGrpc.getProduceMethod(), 16 * MIB, new byte[900_000]);
        attacker.stall(target.grpc(), 300, Bytes.concat(GrpcFrames.preface(), call));
        byte[] frame = unfinished(20 * MIB, 16 * MIB);
        frame[Integer.BYTES] = RaftFrames.APPEND;
        attacker.stall(target.raft(), 24, Bytes.concat(RaftFrames.preamble(), frame));
        int peer = target.nodes().stream()
                .filter(id -> id != target.nodeId())
                .findFirst()
                .orElse(target.nodeId());
        attacker.stall(target.raft(), 24, Bytes.concat(RaftFrames.open(target.clusterId(), peer), frame));
    }

    /** Returns an incomplete frame, which has fewer bytes than its length prefix announces. */
    private static byte[] unfinished(int announced, int sent) {
        return Arrays.copyOf(Bytes.int32(announced), Integer.BYTES + sent);
    }

    private static void unreadResponses(Target target, Attacker attacker, Random random) throws IOException {
        byte[] metadata = metadata(target.topic(), 1);
        attacker.stall(target.kafka(), 2, repeated(5_000, i -> metadata));
        byte[] calls =
                repeated(1_000, i -> GrpcFrames.call(2 * i + 1, ClusterGrpc.getGetMetadataMethod(), 0, new byte[0]));
        attacker.stall(target.grpc(), 3, Bytes.concat(GrpcFrames.preface(), calls));
        attacker.stall(target.http(), CONCURRENCY, ascii("GET /metrics HTTP/1.1\r\nHost: h\r\n\r\n".repeat(20)));
    }

    private static void idleConnections(Target target, Attacker attacker, Random random) throws IOException {
        attacker.stall(target.raft(), 300, RaftFrames.preamble());
        attacker.stall(target.http(), 300, new byte[0]);
        attacker.stall(target.grpc(), 2_100, GrpcFrames.preface());
        attacker.stall(target.kafka(), 4_500, new byte[0]);
    }

    private static void manyClients(Target target, Attacker attacker, Random random) throws IOException {
        attacker.request(target.kafka(), CLIENTS, KafkaFrames.request(new ApiVersionsRequestData(), 0));
    }

    private static void slowHttp(Target target, Attacker attacker, Random random) throws IOException {
        attacker.stall(target.http(), 32, ascii("G"));
        attacker.stall(target.http(), 32, ascii("GET /health/live HTTP/1.1\r\nHost: "));
        attacker.stall(target.http(), 32, ascii("POST /metrics HTTP/1.1\r\nContent-Length: 1000000000\r\n\r\n"));
    }

    private static void http2Floods(Target target, Attacker attacker, Random random) throws IOException {
        List<IntFunction<byte[]>> floods = List.of(
                i -> GrpcFrames.frame(GrpcFrames.PING, 0, 0, new byte[8]),
                i -> GrpcFrames.frame(GrpcFrames.SETTINGS, 0, 0, new byte[0]),
                i -> GrpcFrames.headers(2 * i + 1, BrokerGrpc.getProduceMethod()),
                i -> Bytes.concat(
                        GrpcFrames.headers(2 * i + 1, BrokerGrpc.getProduceMethod()),
                        GrpcFrames.frame(GrpcFrames.RST_STREAM, 0, 2 * i + 1, Bytes.int32(8))));
        for (IntFunction<byte[]> flood : floods) {
            attacker.stall(target.grpc(), 1, Bytes.concat(GrpcFrames.preface(), repeated(10_000, flood)));
        }
    }

    private static void noise(Target target, Attacker attacker, Random random) throws IOException {
        var object = new ByteArrayOutputStream();
        try (var out = new ObjectOutputStream(object)) {
            out.writeObject(random);
        }
        for (byte[] noise : List.of(
                Bytes.int32(0),
                Bytes.int32(-1),
                Bytes.int32(Integer.MAX_VALUE),
                object.toByteArray(),
                randomBytes(random, 100_000))) {
            for (NodeAddress port : target.ports()) {
                attacker.stall(port, 1, noise);
            }
            attacker.stall(target.grpc(), 1, Bytes.concat(GrpcFrames.preface(), noise));
            attacker.stall(target.raft(), 1, Bytes.concat(RaftFrames.preamble(), noise));
        }
        for (ApiKeys api : ApiKeys.values()) {
            byte[] header = Bytes.int32(api.id << Short.SIZE | Math.max(0, api.latestVersion()));
            // Seven zero bytes complete the header: the correlation id, an empty client id, and no tagged fields.
            byte[] request = Bytes.concat(header, new byte[7], randomBytes(random, 100));
            attacker.stall(target.kafka(), 1, KafkaFrames.framed(request));
        }
        for (int sender : senders(target)) {
            byte[] frames = repeated(RaftFrames.MAX_KIND, kind -> RaftFrames.frame(kind, randomBytes(random, 100)));
            attacker.stall(target.raft(), 1, Bytes.concat(RaftFrames.open(target.clusterId(), sender), frames));
        }
    }

    private static void stateFlood(Target target, Attacker attacker, Random random) throws IOException {
        untilRefused(target, attacker, ApiKeys.JOIN_GROUP, 400, member -> {
            var join = new JoinGroupRequestData()
                    .setGroupId(GROUP + member)
                    .setProtocolType("other")
                    .setSessionTimeoutMs(600_000)
                    .setRebalanceTimeoutMs(600_000);
            join.protocols().add(new JoinGroupRequestProtocol().setName("any").setMetadata(new byte[1_000_000]));
            return KafkaFrames.request(join, 3);
        });
        // The node refuses a request with acks=0 by closing the connection, without an error code. To see the error
        // code, one connection in each round sends only a single request, with acks=all.
        untilRefused(
                target,
                attacker,
                ApiKeys.PRODUCE,
                120,
                connection -> newProducers(
                        target, 1_000_000L * (connection + 1), connection % CONCURRENCY == 0 ? 1 : 10_000));
    }

    /** Returns one Produce request for each producer. All but the last have {@code acks=0}, and get no response. */
    private static byte[] newProducers(Target target, long firstId, int count) {
        var record = new SimpleRecord(new byte[0]);
        return repeated(
                count,
                i -> KafkaFrames.produce(
                        target.topic(),
                        target.partition(),
                        MemoryRecords.withIdempotentRecords(Compression.NONE, firstId + i, (short) 0, 0, record),
                        i == count - 1 ? -1 : 0));
    }

    /**
     * Sends requests in concurrent rounds, until the node refuses one for lack of room or
     * {@code maxRequests} have been sent.
     */
    private static void untilRefused(
            Target target, Attacker attacker, ApiKeys api, int maxRequests, IntFunction<byte[]> request)
            throws IOException {
        for (int sent = 0; sent < maxRequests; sent += CONCURRENCY) {
            for (int i = 0; i < CONCURRENCY; i++) {
                attacker.request(target.kafka(), 1, request.apply(sent + i));
            }
            attacker.awaitResponses();
            if (attacker.kafkaResponses().stream()
                    .anyMatch(response -> response.apiKey() == api
                            && (response.errorCounts().containsKey(Errors.NOT_ENOUGH_REPLICAS)
                                    || response.errorCounts().containsKey(Errors.COORDINATOR_LOAD_IN_PROGRESS)))) {
                return;
            }
        }
    }

    private static void topicFlood(Target target, Attacker attacker, Random random) throws IOException {
        attacker.request(target.kafka(), 1, createTopics(IntStream.range(0, 100).mapToObj(i -> "flood-" + i)));
        attacker.request(target.kafka(), 100, metadata("flood", 1));
    }

    private static void proposalFlood(Target target, Attacker attacker, Random random) throws IOException {
        for (int topic = 0; topic < 3; topic++) {
            attacker.request(target.kafka(), 50, metadata("missing-" + topic, 1));
        }
        var group = new AlterConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(GROUP);
        group.configs()
                .add(new AlterableConfig()
                        .setName("consumer.session.timeout.ms")
                        .setValue("50000"));
        var change = new IncrementalAlterConfigsRequestData();
        change.resources().add(group);
        attacker.request(target.kafka(), 1_200, KafkaFrames.request(change, 1));
    }

    private static byte[] repeated(int count, IntFunction<byte[]> part) {
        return Bytes.concat(IntStream.range(0, count).mapToObj(part).toArray(byte[][]::new));
    }

    private static byte[] randomBytes(Random random, int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(US_ASCII);
    }
}
