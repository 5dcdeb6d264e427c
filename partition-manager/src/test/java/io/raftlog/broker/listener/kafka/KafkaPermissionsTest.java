package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.NodeAddress;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests how the Kafka listener asks the {@link Authorizer}. What each request needs is tested against a running node, by
 * {@code PermissionsTest} in {@code chaos-tests/kafka}.
 */
class KafkaPermissionsTest {
    /** The requests that need a ready node, and the error that they get from another. */
    private static final String NOT_READY = """
            Produce: NOT_LEADER_OR_FOLLOWER
            Fetch: NOT_LEADER_OR_FOLLOWER
            ListOffsets: NOT_LEADER_OR_FOLLOWER
            CreateTopics: NOT_CONTROLLER
            DeleteTopics: NOT_CONTROLLER
            DeleteRecords: NOT_LEADER_OR_FOLLOWER
            InitProducerId: COORDINATOR_LOAD_IN_PROGRESS
            OffsetForLeaderEpoch: NOT_LEADER_OR_FOLLOWER
            AddPartitionsToTxn: COORDINATOR_NOT_AVAILABLE
            AddOffsetsToTxn: COORDINATOR_NOT_AVAILABLE
            EndTxn: COORDINATOR_NOT_AVAILABLE
            TxnOffsetCommit: COORDINATOR_NOT_AVAILABLE
            CreateAcls: NOT_CONTROLLER
            DeleteAcls: NOT_CONTROLLER
            CreatePartitions: NOT_CONTROLLER
            AlterPartitionReassignments: NOT_CONTROLLER
            AlterClientQuotas: NOT_CONTROLLER
            AlterUserScramCredentials: NOT_CONTROLLER
            UnregisterBroker: NOT_CONTROLLER
            """;

    private final MemoryNode node = new MemoryNode();
    private final List<String> counted = new ArrayList<>();

    @AutoClose
    private final Liveness liveness = MemoryBackend.livenessWithoutPeers();

    @Test
    void requestsThatNeedAReadyNodeHaveAnErrorThatClientsRetry() throws Exception {
        var table = new StringBuilder();
        for (ApiKeys key : served(apis(Authorizer.ALLOW_ALL))) {
            Errors notReady = KafkaPermissions.of(key).notReady();
            table.append(notReady == Errors.NONE ? "" : key.name + ": " + notReady + "\n");
        }

        assertThat(table.toString()).isEqualTo(NOT_READY);
    }

    @Test
    void aDeniedRequestIsCountedAndProposesNothing() throws NodeStartException {
        KafkaApis apis = apis((caller, permission) -> false);

        assertThat(call(apis, emptyRequest(ApiKeys.UNREGISTER_BROKER))).isEqualTo("CLUSTER_AUTHORIZATION_FAILED");
        assertThat(counted).containsExactly("kafka.UnregisterBroker");
        assertThat(node.proposed).isEmpty();
    }

    @Test
    void aNodeThatIsNotReadyDeniesNothingForGood() throws NodeStartException {
        KafkaApis apis = apis((caller, permission) -> false);
        node.gate.stop();

        assertThat(call(apis, emptyRequest(ApiKeys.HEARTBEAT))).isEqualTo("COORDINATOR_NOT_AVAILABLE");
        assertThat(call(apis, request(new MetadataRequest.Builder(List.of("orders"), false).build())))
                .isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
    }

    @Test
    void allDeniedEntriesAreRefusedButOnlyTheFirstAreAudited() throws NodeStartException {
        List<Permission> audited = new ArrayList<>();
        KafkaApis apis = apis(new Authorizer() {
            @Override
            public boolean allows(Caller caller, Permission permission) {
                return false;
            }

            @Override
            public Denials check(Caller caller, String request, Collection<Permission> permissions) {
                audited.addAll(permissions);
                return Authorizer.super.check(caller, request, permissions);
            }
        });
        List<String> names = IntStream.range(0, 100).mapToObj(i -> "topic-" + i).toList();

        var response = (MetadataResponseData) Objects.requireNonNull(
                apis.handle(List.of(request(new MetadataRequest.Builder(names, true).build())))
                        .get(0)
                        .join()
                        .message());

        assertThat(response.topics())
                .hasSameSizeAs(names)
                .allMatch(topic -> topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code());
        assertThat(audited).hasSize(16);
        assertThat(node.proposed).isEmpty();
    }

    private static String call(KafkaApis apis, KafkaRequest request) {
        return ResponseErrors.nameIn(apis.handle(List.of(request)).get(0).join().message());
    }

    @Test
    void aMetadataRequestCreatesNoTopicWithoutThePermissionToCreateIt() throws NodeStartException {
        KafkaApis apis = apis((caller, permission) -> permission.operation() != Permission.Operation.CREATE);
        var body = new MetadataRequest.Builder(List.of("orders"), /* allowAutoTopicCreation= */ true).build();

        assertThat(apis.handle(List.of(request(body))).get(0)).isCompleted();
        assertThat(node.proposed).containsOnly(Commands.barrier());
    }

    @Test
    void aTopicThatIsDeletedDuringAMetadataRequestIsNotCreatedWithoutThePermission() throws NodeStartException {
        Command deletion = Commands.deleteTopic(node.topic("orders", 1).id());
        KafkaApis apis = apis((caller, permission) -> {
            if (permission.equals(Permission.Operation.CREATE.topic("own"))) {
                assertThat(node.propose(deletion)).isCompleted();
            }
            return !permission.equals(Permission.Operation.CREATE.topic("orders"));
        });
        var body = new MetadataRequest.Builder(List.of("orders", "own"), /* allowAutoTopicCreation= */ true).build();

        apis.handle(List.of(request(body)));

        assertThat(node.images.latest().topics()).containsOnlyKeys("own");
    }

    private KafkaApis apis(Authorizer authorizer) throws NodeStartException {
        var meter = new NodeMeter() {
            @Override
            public void recordResponse(String method, String code) {
                counted.add(method);
            }
        };
        var api = new Api(authorizer, node.gate, meter);
        KafkaBackend backend = MemoryBackend.of(node, liveness, () -> new NodeAddress("127.0.0.1", 9092), api);
        return KafkaListener.apis(backend, new FetchRequests(backend), InstantSource.system());
    }

    private static List<ApiKeys> served(KafkaApis apis) {
        return Stream.of(ApiKeys.values())
                .filter(key ->
                        key.hasValidVersion() && apis.serves(new RequestHeader(key, key.oldestVersion(), "client", 1)))
                .toList();
    }

    private static KafkaRequest emptyRequest(ApiKeys key) {
        short version = key.latestVersion(false);
        return request(AbstractRequest.parseRequest(
                        key, version, MessageUtil.toByteBufferAccessor(key.messageType.newRequest(), version))
                .request);
    }

    private static KafkaRequest request(AbstractRequest body) {
        var header = new RequestHeader(body.apiKey(), body.version(), "client", 1);
        return new KafkaRequest(
                KafkaConnection.contextOf(header, Caller.anonymous(InetAddress.getLoopbackAddress(), "connection")),
                body,
                new AppendOrder());
    }
}
