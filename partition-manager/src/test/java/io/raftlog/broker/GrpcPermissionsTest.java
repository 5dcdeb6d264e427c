package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.access.Acls;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.BeginTransactionResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.InitProducerResponse;
import io.raftlog.protocol.v1.ListGroupsResponse;
import io.raftlog.protocol.v1.ListTransactionsResponse;
import io.raftlog.protocol.v1.ListedTransaction;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.protocol.v1.SecurityGrpc;
import io.raftlog.protocol.v1.Transaction;
import io.raftlog.protocol.v1.TransactionsGrpc;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.tier.Slow;
import io.raftlog.tls.CertifiedKey;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the permissions of the gRPC port on a secured node, with the user {@code shop} and its certificate. */
@Slow("starts a secured node")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GrpcPermissionsTest {
    /**
     * A method, its request, and the ACLs that it needs. A fourth column has the error that remains with them. The rows
     * run in order, so one can use what an earlier one has made.
     */
    private static final String TABLE = """
            CreateTopic | name: "made" partitions: 1 replication_factor: 1 | create topic made
            CreateTopic | name: "made2" partitions: 1 replication_factor: 1 | create cluster
            AlterTopic | name: "made" set_configs {key: "retention.ms" value: "1000000"} | alter-configs topic made
            AlterTopic | name: "made" partitions: 2 unset_configs: "retention.ms" accept_key_order_break: true | alter topic made, alter-configs topic made
            DeleteTopic | name: "made" | delete topic made
            DeleteTopic | name: "made2" | delete cluster
            DeleteTopic | name: "absent" dry_run: true | delete topic absent | UNKNOWN_TOPIC
            GetMetadata | topics: "orders" | describe topic orders
            GetMetadata | topics: "absent" | describe topic absent | UNKNOWN_TOPIC
            GetMetadata | |
            GetNodeStatus | | describe cluster
            GetNodeStatus | topic_id: $orders | describe topic orders
            GetCompaction | topic_id: $payroll | describe topic payroll
            GetCompaction | topic_id: $payroll without_delay: true | alter topic payroll
            SkipLostRecords | partition {topic_id: $orders} to_offset: 1 | delete topic orders
            MoveReplicas | even_out: true dry_run: true | alter cluster
            CancelMove | topic: "orders" | alter cluster
            ChangeNode | node_id: 1 change: UNDRAIN | alter cluster
            PauseMoves | | alter cluster
            ReserveNodeId | raft_address: "rl4:9501" | alter cluster
            RaiseLevel | | alter cluster
            Recover | | alter cluster, describe topic * | RECOVERY_REFUSED
            InitProducer | | write topic some
            InitProducer | | idempotent-write cluster
            Produce | partition {topic_id: $orders} batches: $batch | write topic orders
            AppendCopies | partition {topic_id: $mirrored} source: "a/b" batches: $copy | write topic mirrored, alter topic mirrored, write topic __raftlog_mirror
            AppendCopies | partition {topic_id: $mirrored} source: "a/b" log_start_offset: 1 | write topic mirrored, alter topic mirrored, delete topic mirrored, write topic __raftlog_mirror
            TruncateCopy | partition {topic_id: $mirrored} source: "a/b" dry_run: true | alter topic mirrored, delete topic mirrored, write topic __raftlog_mirror
            CreateTopic | name: "marked" replication_factor: 1 configs {key: "mirror.source" value: "a/c"} | create topic marked, write topic __raftlog_mirror
            AlterTopic | name: "marked" unset_configs: "mirror.source" | alter-configs topic marked, write topic __raftlog_mirror
            AlterTopic | name: "marked" set_configs {key: "mirror.promoted" value: "a/c 1"} | alter-configs topic marked, write topic __raftlog_mirror
            Fetch | max_bytes: 999 partitions {partition {topic_id: $orders} max_bytes: 999} | read topic orders
            ListOffsets | partitions {partition {topic_id: $orders} latest: true} | describe topic orders
            CommitOffsets | group_id: "idle" offsets {partition {topic_id: $orders} offset: 1} | read group idle, read topic orders
            FetchOffsets | group_id: "idle" partitions {topic_id: $orders} | describe group idle, describe topic orders
            ResetOffsets | group_id: "idle" earliest: true apply: true | read group idle, read topic orders
            ResetOffsets | group_id: "idle" topics {topic: "orders"} latest: true | read group idle, read topic orders
            UndoReset | group_id: "idle" apply: true | read group idle, read topic orders
            DescribeGroup | group_id: "idle" | describe group idle
            GetGroupLag | group_ids: "idle" | describe group idle
            GetGroupLag | |
            GetGroupHistory | group_id: "idle" | describe group idle
            ListGroups | |
            AlterTopicDefaults | unset_configs: "retention.ms" | alter-configs cluster
            GetTopicDefaults | | describe-configs cluster
            SetGroupConfigs | group {group_id: "idle" configs {key: "consumer.session.timeout.ms" value: "50000"}} | alter-configs group idle
            ListGroupConfigs | |
            DeleteGroup | group_id: "idle" | delete group idle
            QueueHeartbeat | queue: "jobs" member_id: $member topics: "orders" | read group jobs, read topic orders
            AcquireRecords | queue: "jobs" member_id: $member partitions {partition {topic_id: $orders}} max_records: 1 | read group jobs, read topic orders
            AcknowledgeRecords | queue: "jobs" member_id: $member partition {topic_id: $orders} entries {type: TYPE_REJECT count: 1} | read group jobs, read topic orders
            ListDeadRecords | queue: "jobs" partition {topic_id: $orders} | describe group jobs, describe topic orders
            RetryDeadRecords | queue: "jobs" partition {topic_id: $orders} end_offset: 1 | read group jobs, read topic orders
            ExportQueue | queue: "jobs" partition {topic_id: $orders} | describe group jobs, describe topic orders
            ImportQueue | queue: "jobs" partition {topic_id: $orders} | read group jobs, read topic orders
            TrimPartition | partition {topic_id: $orders} before_offset: 1 | delete topic orders
            GroupHeartbeat | group_id: "busy" member_id: $member rebalance_timeout_ms: 60000 subscription {topics: "orders"} owned {} | read group busy, describe topic orders
            AwaitAssignmentChange | group_id: "busy" member_id: $member | read group busy
            BeginTransaction | group_id: "busy" member_id: $member timeout_ms: 60000 partitions {topic_id: $orders} | read group busy, write topic orders
            ListTransactions | |
            HoldTransactions | | alter cluster
            HoldTransactions | | cluster-action cluster
            TakeMoment | topic_ids: $orders | read topic orders
            AwaitMarkers | | describe topic *
            AwaitMarkers | topic_ids: $orders | describe topic orders
            AbortTransaction | transactional_id: "busy/$uuid" | read group busy
            AbortTransaction | transactional_id: "other" | write transactional-id other | NOT_FOUND
            AbortTransaction | transactional_id: "other" | alter cluster | NOT_FOUND
            WhoAmI | |
            CheckAccess | operation: READ resource_type: TOPIC resource_name: "absent" | read topic absent
            CheckAccess | operation: READ resource_type: TOPIC | read topic *
            CheckAccess | operation: DELETE resource_type: GROUP resource_name: "idle" | delete group idle
            CheckAccess | operation: DESCRIBE resource_type: GROUP | describe group *
            CheckAccess | operation: DESCRIBE resource_type: GROUP quiet: true |
            CheckAccess | operation: ALTER resource_type: CLUSTER | alter cluster
            CreateUser | name: "new" | alter cluster
            AlterUser | name: "new" disconnect: true | alter cluster
            ListUsers | | describe cluster
            ListUsers | with_keys: true | alter cluster
            ListUsers | with_keys: true | cluster-action cluster, describe-configs cluster
            DeleteUser | name: "new" | alter cluster
            AlterAcls | add {principal: "User:x" host: "*" operation: READ permission_type: ALLOW resource_type: GROUP resource_name: "x" pattern_type: LITERAL} | alter cluster
            ListAcls | | describe cluster
            ExplainAccess | principal: "User:shop" operation: READ resource_type: GROUP resource_name: "x" | describe cluster
            AlterQuota | entity {user: "x"} producer_byte_rate: 1000000 | alter-configs cluster
            ListQuotas | | describe-configs cluster
            SetSecurityMode | mode: OBSERVE dry_run: true | alter cluster
            GetSecurityStatus | | describe cluster
            """;

    private static final Map<String, MethodDescriptor<?, ?>> METHODS = Stream.of(
                    BrokerGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    GroupsGrpc.getServiceDescriptor(),
                    TransactionsGrpc.getServiceDescriptor(),
                    QueuesGrpc.getServiceDescriptor(),
                    SecurityGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .collect(Collectors.toMap(method -> String.valueOf(method.getBareMethodName()), method -> method));

    private static final UUID MEMBER = new UUID(1, 2);
    private static final Pattern VARIABLE = Pattern.compile("\\$(\\w+)");

    private final Map<String, String> variables = new HashMap<>();
    private Path folder;
    private TestCluster cluster;
    private TestClient admin;
    private TestClient shop;
    private List<String> granted = List.of();

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        cluster = new TestCluster(folder, 1)
                .with(TestCluster.STEADY_LEADERS)
                .secured()
                .start();
        admin = cluster.client(1);
        CertifiedKey key = cluster.authority().issueUser("shop", Duration.ofHours(1), Instant.now());
        shop = new TestClient(
                cluster.node(1).address(),
                TlsChannelCredentials.newBuilder()
                        .trustManager(stream(cluster.authority().certificatesPem()))
                        .keyManager(stream(key.chainPem()), stream(key.keyPem()))
                        .build());
        for (String topic : List.of("orders", "payroll", "live", "ledger", "mirrored")) {
            var created = (CreateTopicResponse)
                    asAdmin("CreateTopic", "name: '" + topic + "' partitions: 1 replication_factor: 1");
            define(topic, created.getTopic().getTopicId());
        }
        asAdmin("AlterTopic", "name: 'payroll' set_configs {key: 'cleanup.policy' value: 'compact'}");
        asAdmin("AlterTopic", "name: 'mirrored' set_configs {key: 'mirror.source' value: 'a/b'}");
        define("member", ByteStrings.of(MEMBER));
        define("batch", ByteString.copyFrom(TestClient.batch(1L << 32, 0, "a")));
        define(
                "copy",
                ByteString.copyFrom(
                        RecordBatch.of(TestClient.batch(1, 0, "b")).asCopy().buffer()));
        variables.put("uuid", MEMBER.toString());
        cluster.awaitStable();
        TestCluster.eventually()
                .until(() -> errors(call(admin, "ListGroups", "")).isEmpty());
    }

    @AfterAll
    void stop() {
        shop.close();
        cluster.close();
    }

    @Test
    void everyMethodIsRefusedWithoutItsAclsChangesNothingAndPassesWithExactlyThem() {
        List<String[]> rows =
                TABLE.lines().map(line -> line.split(" *\\| *", -1)).toList();
        assertThat(rows.stream().map(row -> row[0])).hasSameElementsAs(METHODS.keySet());

        var softly = new SoftAssertions();
        for (String[] row : rows) {
            List<String> needed = row[2].isEmpty() ? List.of() : List.of(row[2].split(", ", -1));
            for (String missing : needed) {
                grant(needed.stream().filter(acl -> !acl.equals(missing)).toList());
                List<Message> before = state();
                softly.assertThat(errors(call(shop, row[0], row[1])))
                        .as("%s without %s", row[0], missing)
                        .containsExactly(ErrorCode.NOT_AUTHORIZED);
                softly.assertThat(state())
                        .as("the state after %s without %s", row[0], missing)
                        .isEqualTo(before);
            }
            grant(needed);
            Message response = call(shop, row[0], row[1]);
            softly.assertThat(errors(response).stream().map(ErrorCode::name))
                    .as("%s with %s: %s", row[0], needed, response)
                    .containsExactlyElementsOf(List.of(row).subList(3, row.length));
        }
        softly.assertAll();
    }

    @Test
    void noResponseNamesWhatTheCallerMayNotDescribe() {
        for (String group : List.of("shared", "payroll-run")) {
            asAdmin(
                    "CommitOffsets",
                    "group_id: '" + group
                            + "' offsets {partition {topic_id: $payroll}} offsets {partition {topic_id: $ledger}}");
            asAdmin(
                    "SetGroupConfigs",
                    "group {group_id: '" + group + "' configs {key: 'consumer.session.timeout.ms' value: '50000'}}");
            asAdmin(
                    "GroupHeartbeat",
                    "group_id: '" + group
                            + "' member_id: $member rebalance_timeout_ms: 60000 owned {} subscription {topics: ['payroll', 'ledger']}");
            asAdmin(
                    "BeginTransaction",
                    "group_id: '" + group + "' member_id: $member timeout_ms: 600000 partitions {topic_id: $payroll}");
        }
        grant(List.of("describe topic ledger", "all topic payrol", "all group shared"));
        Map<String, String> requests = Map.of(
                "GetMetadata", "",
                "ListGroups", "",
                "ListGroupConfigs", "",
                "ListTransactions", "",
                "GetGroupLag", "by_topic: true",
                "DescribeGroup", "group_id: 'shared'",
                "FetchOffsets", "group_id: 'shared'");

        requests.forEach((method, request) -> {
            assertThat(asAdmin(method, request).toString()).as(method).contains("payroll");
            assertThat(call(shop, method, request).toString())
                    .as(method)
                    .doesNotContain("payroll")
                    .containsAnyOf("ledger", "shared");
        });
        assertThat(call(admin, "GetMetadata", "topics: 'payrol'").toString()).contains("did you mean payroll");
        assertThat(List.of(
                        call(shop, "GetMetadata", "topics: 'payrol'"),
                        call(shop, "DeleteTopic", "name: 'payrol'"),
                        call(shop, "FetchOffsets", "group_id: 'shared' partitions {topic_id: $payroll}"),
                        call(shop, "GetCompaction", "topic_id: $payroll")))
                .allSatisfy(response ->
                        assertThat(response.toString()).contains("error").doesNotContain("payroll"));
        var ledger = (GetMetadataResponse) call(shop, "GetMetadata", "topics: 'ledger'");
        assertThat(ledger.getTopics(0).getEffectiveConfigsMap())
                .containsKey("max.message.bytes")
                .doesNotContainKey("retention.ms");
    }

    @Test
    void aDeniedTopicDoesNotFailTheOthersOfARequest() {
        grant(List.of("read topic ledger", "read group partly"));
        Map.of(
                        "Fetch",
                                "max_bytes: 9 partitions {partition {topic_id: $ledger} max_bytes: 9} partitions {partition {topic_id: $payroll} max_bytes: 9}",
                        "ListOffsets",
                                "partitions {partition {topic_id: $ledger} earliest: true} partitions {partition {topic_id: $payroll} earliest: true}",
                        "GetMetadata", "topics: ['ledger', 'payroll']",
                        "CommitOffsets",
                                "group_id: 'partly' offsets {partition {topic_id: $ledger}} offsets {partition {topic_id: $payroll}}")
                .forEach((method, request) -> assertThat(errors(call(shop, method, request)))
                        .as(method)
                        .containsExactly(ErrorCode.NOT_AUTHORIZED));

        assertThat(asAdmin("FetchOffsets", "group_id: 'partly'").toString())
                .contains("ledger")
                .doesNotContain("payroll");
    }

    @Test
    void aDeletedAclEndsAProduceStreamAndAFetchThatWaits() throws Exception {
        grant(List.of("write topic live", "read topic live"));
        BlockingQueue<Object> responses = new LinkedBlockingQueue<>();
        StreamObserver<ProduceRequest> stream = BrokerGrpc.newStub(shop.channel())
                .produce(new StreamObserver<>() {
                    @Override
                    public void onNext(ProduceResponse response) {
                        responses.add(errors(response));
                    }

                    @Override
                    public void onError(Throwable failure) {
                        responses.add(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        var produce = (ProduceRequest) request("Produce", "partition {topic_id: $live} batches: $batch");
        stream.onNext(produce);
        assertThat(responses.poll(60, SECONDS)).isEqualTo(List.of());
        var fetch = CompletableFuture.supplyAsync(
                () -> (FetchResponse)
                        call(
                                shop,
                                "Fetch",
                                "max_wait_ms: 30000 min_bytes: 1 max_bytes: 999 partitions {partition {topic_id: $live} offset: 1 max_bytes: 999}"));
        call(shop, "WhoAmI", "");

        grant(List.of());
        stream.onNext(produce);

        assertThat(responses.poll(60, SECONDS)).isEqualTo(List.of(ErrorCode.NOT_AUTHORIZED));
        assertThat(errors(fetch.get(60, SECONDS))).containsExactly(ErrorCode.NOT_AUTHORIZED);
        stream.onCompleted();
        try (Stream<Path> files = Files.find(folder, 3, (path, attributes) -> path.endsWith("audit.log"))) {
            Path log = files.findFirst().orElseThrow();
            TestCluster.eventually()
                    .untilAsserted(() -> assertThat(Files.readAllLines(log))
                            .anyMatch(line -> line.matches(
                                    ".*\"denied\",\"principal\":\"User:shop\".*\"Produce\".*\"topic:live\".*")));
        }
    }

    @Test
    void aResetOfOffsetsAndItsUndoAreAudited() throws Exception {
        asAdmin("CommitOffsets", "group_id: 'audited' offsets {partition {topic_id: $ledger}}");
        asAdmin("ResetOffsets", "group_id: 'audited' earliest: true apply: true");
        call(admin, "UndoReset", "group_id: 'audited' apply: true");
        asAdmin("DeleteGroup", "group_id: 'audited'");

        Path log = NodeConfig.of(cluster.settings(1)).dataDirectory().resolve("audit.log");
        TestCluster.eventually()
                .untilAsserted(() -> assertThat(Files.readString(log))
                        .containsPattern("allowed.*CommitOffsets.*group:audited")
                        .containsPattern("allowed.*ResetOffsets.*group:audited")
                        .containsPattern("allowed.*UndoReset.*group:audited"));
    }

    @Test
    void aChangeOfADefaultIsAuditedWithItsValue() throws Exception {
        asAdmin("AlterTopicDefaults", "set_configs {key: 'retention.ms' value: '-1'}");
        asAdmin("AlterTopicDefaults", "unset_configs: 'retention.ms'");

        Path log = NodeConfig.of(cluster.settings(1)).dataDirectory().resolve("audit.log");
        TestCluster.eventually()
                .untilAsserted(() -> assertThat(Files.readString(log))
                        .containsSubsequence("set the default retention.ms=-1", "removed the default retention.ms"));
    }

    @Test
    void aUserWhoWritesToATopicCannotTouchAnothersTransaction() {
        Transaction foreign = ((BeginTransactionResponse) asAdmin(
                        "BeginTransaction",
                        "group_id: 'victim' member_id: $member timeout_ms: 600000 partitions {topic_id: $ledger}"))
                .getTransaction();
        String id = "transactional_id: '" + foreign.getTransactionalId() + "'";
        String ownId = "transactional_id: 'mine/$uuid'";
        String producer = " producer_id: " + foreign.getProducerId() + " producer_epoch: " + foreign.getProducerEpoch();
        define("inside", batchOf(foreign, 0, true));
        define("fencing", batchOf(foreign, 1, false));
        grant(List.of("all topic ledger", "all group mine"));
        String partition = "partition {topic_id: $ledger} ";
        String commit = "group_id: 'mine' offsets {" + partition + "} ";

        assertThat(List.of(
                        call(shop, "Produce", partition + "batches: $inside " + id),
                        call(shop, "Produce", partition + "batches: $inside " + ownId),
                        call(shop, "Produce", partition + "batches: $inside"),
                        call(shop, "Produce", partition + "batches: $fencing"),
                        call(shop, "AppendCopies", partition + "batches: $inside"),
                        call(shop, "AppendCopies", partition + "batches: $fencing"),
                        call(shop, "CommitOffsets", commit + "transaction {" + id + producer + "}"),
                        call(shop, "CommitOffsets", commit + "transaction {" + ownId + producer + "}"),
                        call(shop, "AbortTransaction", id),
                        call(shop, "AbortTransaction", "transaction {" + id + producer + "}"),
                        call(shop, "AbortTransaction", "transaction {" + ownId + producer + "}"),
                        call(shop, "BeginTransaction", "group_id: 'victim' member_id: $member timeout_ms: 60000")))
                .allSatisfy(response ->
                        assertThat(errors(response)).as("%s", response).isNotEmpty());

        assertThat(((ProduceResponse) asAdmin("Produce", partition + "batches: $inside " + id)).getBaseOffset())
                .isZero();
        asAdmin("CommitOffsets", "group_id: 'victim' offsets {" + partition + "} transaction {" + id + producer + "}");
        // All offsets of a transaction take effect together, after its marker.
        TestCluster.eventually()
                .untilAsserted(() -> assertThat(
                                asAdmin("FetchOffsets", "group_id: 'victim'").toString())
                        .contains("ledger"));
        assertThat(asAdmin("FetchOffsets", "group_id: 'mine'").toString()).doesNotContain("ledger");
    }

    @Test
    void aWriterCannotUseAProducerIdThatWasIssuedToAnother() {
        grant(List.of("all topic orders"));
        long foreign = ((InitProducerResponse) asAdmin("InitProducer", "")).getProducerId();
        long own = ((InitProducerResponse) call(shop, "InitProducer", "")).getProducerId();
        define(
                "foreign",
                batchOf(Transaction.newBuilder().setProducerId(foreign).build(), 0, false));
        define("own", batchOf(Transaction.newBuilder().setProducerId(own).build(), 0, false));
        String produce = "partition {topic_id: $orders} batches: ";

        assertThat(call(shop, "Produce", produce + "$foreign").toString()).contains("belongs to another user");
        assertThat(errors(call(shop, "Produce", produce + "$own"))).isEmpty();
    }

    private static ByteString batchOf(Transaction producer, int epochsLater, boolean transactional) {
        var builder = new RecordBatchBuilder(CompressionCodec.NONE, 1 << 10);
        assertThat(builder.tryAppend(System.currentTimeMillis(), null, ByteBuffer.allocate(1), List.of()))
                .isTrue();
        return ByteString.copyFrom(builder.build(
                producer.getProducerId(), (short) (producer.getProducerEpoch() + epochsLater), 0, transactional));
    }

    /** Returns what the methods can change, without the fields that change by themselves. */
    private List<Message> state() {
        var metadata =
                ((GetMetadataResponse) asAdmin("GetMetadata", "")).toBuilder().clearMetadataVersion();
        metadata.getTopicsBuilderList()
                .forEach(topic -> topic.clearMetadataVersion()
                        .getPartitionsBuilderList()
                        .forEach(partition -> partition.clearLeaderId().clearLeaderEpoch()));
        var groups = ((ListGroupsResponse) asAdmin("ListGroups", "")).toBuilder();
        groups.getGroupsBuilderList()
                .forEach(group -> group.clearState().clearMembers().clearIdleMs());
        var transactions = ((ListTransactionsResponse) asAdmin("ListTransactions", ""))
                .getTransactionsList().stream()
                        .filter(listed -> listed.getState() == ListedTransaction.State.OPEN)
                        .map(listed -> (Message) listed.getTransaction());
        // These requests wait for a metadata barrier, which is rate-limited. Concurrent requests share one.
        var stored = Stream.of("ListGroupConfigs", "GetTopicDefaults", "ListUsers", "ListAcls", "ListQuotas")
                .map(method ->
                        CompletableFuture.supplyAsync(() -> asAdmin(method, ""), task -> new Thread(task).start()))
                .toList();
        return Stream.concat(
                        Stream.concat(transactions, stored.stream().map(CompletableFuture::join)),
                        Stream.of(
                                metadata.build(),
                                groups.build(),
                                asAdmin("ListOffsets", "partitions {partition {topic_id: $orders} earliest: true}"),
                                asAdmin(
                                        "ListOffsets",
                                        "partitions {partition {topic_id: $orders} high_watermark: true}"),
                                asAdmin("FetchOffsets", "group_id: 'idle'")))
                .toList();
    }

    /** Replaces the ACLs of the user. */
    private void grant(List<String> acls) {
        var change = AlterAclsRequest.newBuilder();
        granted.stream()
                .filter(acl -> !acls.contains(acl))
                .forEach(acl -> change.addRemove(SecurityProtos.toProto(Acls.of(acl))));
        acls.forEach(acl -> change.addAdd(SecurityProtos.toProto(Acls.of(acl))));
        if (!acls.equals(granted)) {
            asAdmin("AlterAcls", TextFormat.printer().printToString(change));
        }
        granted = acls;
    }

    private void define(String variable, ByteString bytes) {
        variables.put(variable, "\"" + TextFormat.escapeBytes(bytes) + "\"");
    }

    private Message asAdmin(String method, String request) {
        Message response = call(admin, method, request);
        assertThat(errors(response)).as("%s: %s", method, response).isEmpty();
        return response;
    }

    @SuppressWarnings("unchecked") // All methods take and return protobuf messages.
    private Message call(TestClient client, String method, String request) {
        return ClientCalls.blockingUnaryCall(
                client.channel(),
                (MethodDescriptor<Message, Message>) Objects.requireNonNull(METHODS.get(method)),
                CallOptions.DEFAULT.withDeadlineAfter(60, SECONDS),
                request(method, request));
    }

    /** Parses protobuf's text format, after replacing the variables. */
    private Message request(String method, String text) {
        var marshaller = (PrototypeMarshaller<?>)
                Objects.requireNonNull(METHODS.get(method)).getRequestMarshaller();
        Message.Builder request = ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).toBuilder();
        try {
            TextFormat.merge(
                    VARIABLE.matcher(text)
                            .replaceAll(name ->
                                    Matcher.quoteReplacement(Objects.requireNonNull(variables.get(name.group(1))))),
                    request);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(text, e);
        }
        return request.build();
    }

    /** Returns the errors of a response and of its entries. */
    private static List<ErrorCode> errors(Object value) {
        List<ErrorCode> found = new ArrayList<>();
        if (value instanceof Error error) {
            found.add(ErrorCode.ofId(error.getCode()).orElseThrow());
        } else if (value instanceof Message message) {
            message.getAllFields().values().forEach(field -> found.addAll(errors(field)));
        } else if (value instanceof List<?> entries) {
            entries.forEach(entry -> found.addAll(errors(entry)));
        }
        return found;
    }

    private static InputStream stream(String pem) {
        return new ByteArrayInputStream(pem.getBytes(US_ASCII));
    }
}
