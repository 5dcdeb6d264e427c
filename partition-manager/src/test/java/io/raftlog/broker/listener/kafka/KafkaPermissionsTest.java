package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.Permissions;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.metadata.Commands;
import io.raftlog.model.NodeAddress;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that every API key of the Kafka listener goes through {@link Api}. */
class KafkaPermissionsTest {
    /**
     * The expected permissions of each API key. The name in parentheses is the request field that identifies the
     * resource. The error after the semicolon is returned while the node is not ready.
     */
    private static final String PERMISSIONS = """
            Produce: WRITE Topic(name), WRITE TransactionalId(transactionalId); NOT_LEADER_OR_FOLLOWER
            Fetch: READ Topic(topic); NOT_LEADER_OR_FOLLOWER
            ListOffsets: DESCRIBE Topic(name); NOT_LEADER_OR_FOLLOWER
            Metadata: DESCRIBE Topic(name)
            OffsetCommit: READ Group(groupId), READ Topic(name)
            OffsetFetch: DESCRIBE Group(groupId)
            FindCoordinator: DESCRIBE Group(coordinatorKeys)
            JoinGroup: READ Group(groupId)
            Heartbeat: READ Group(groupId)
            LeaveGroup: READ Group(groupId)
            SyncGroup: READ Group(groupId)
            DescribeGroups: DESCRIBE Group(groups)
            ListGroups: DESCRIBE Group(*)
            SaslHandshake: nothing
            ApiVersions: nothing
            CreateTopics: CREATE Topic(name); NOT_CONTROLLER
            DeleteTopics: DELETE Topic(name); NOT_CONTROLLER
            DeleteRecords: DELETE Topic(name); NOT_LEADER_OR_FOLLOWER
            InitProducerId: WRITE TransactionalId(transactionalId); COORDINATOR_LOAD_IN_PROGRESS
            OffsetForLeaderEpoch: DESCRIBE Topic(topic); NOT_LEADER_OR_FOLLOWER
            AddPartitionsToTxn: WRITE TransactionalId(v3AndBelowTransactionalId), WRITE Topic(name)
            AddOffsetsToTxn: WRITE TransactionalId(transactionalId), READ Group(groupId)
            EndTxn: WRITE TransactionalId(transactionalId)
            WriteTxnMarkers: ALTER Cluster
            TxnOffsetCommit: WRITE TransactionalId(transactionalId), READ Group(groupId), READ Topic(name)
            DescribeAcls: DESCRIBE Cluster
            CreateAcls: ALTER Cluster
            DeleteAcls: ALTER Cluster
            DescribeConfigs: DESCRIBE_CONFIGS Cluster
            AlterConfigs: ALTER_CONFIGS Cluster
            AlterReplicaLogDirs: ALTER Cluster
            DescribeLogDirs: DESCRIBE Cluster
            SaslAuthenticate: nothing
            CreatePartitions: ALTER Topic(name); NOT_CONTROLLER
            CreateDelegationToken: nothing
            RenewDelegationToken: nothing
            ExpireDelegationToken: nothing
            DescribeDelegationToken: nothing
            DeleteGroups: DELETE Group(groupsNames)
            ElectLeaders: ALTER Cluster
            IncrementalAlterConfigs: ALTER_CONFIGS Cluster
            AlterPartitionReassignments: ALTER Cluster; NOT_CONTROLLER
            ListPartitionReassignments: DESCRIBE Cluster
            OffsetDelete: DELETE Group(groupId), READ Topic(name)
            DescribeClientQuotas: DESCRIBE_CONFIGS Cluster
            AlterClientQuotas: ALTER_CONFIGS Cluster
            DescribeUserScramCredentials: DESCRIBE Cluster
            AlterUserScramCredentials: ALTER Cluster
            DescribeQuorum: DESCRIBE Cluster
            UpdateFeatures: ALTER Cluster
            DescribeCluster: nothing
            DescribeProducers: READ Topic(name)
            UnregisterBroker: ALTER Cluster; NOT_CONTROLLER
            DescribeTransactions: DESCRIBE TransactionalId(transactionalIds)
            ListTransactions: DESCRIBE TransactionalId(*)
            ConsumerGroupHeartbeat: READ Group(groupId), DESCRIBE Topic(subscribedTopicNames)
            ConsumerGroupDescribe: DESCRIBE Group(groupIds)
            ListConfigResources: DESCRIBE_CONFIGS Cluster
            DescribeTopicPartitions: DESCRIBE Topic(name)
            ShareGroupHeartbeat: nothing
            ShareGroupDescribe: nothing
            ShareFetch: nothing
            ShareAcknowledge: nothing
            AddRaftVoter: ALTER Cluster
            RemoveRaftVoter: ALTER Cluster
            InitializeShareGroupState: nothing
            ReadShareGroupState: nothing
            WriteShareGroupState: nothing
            DeleteShareGroupState: nothing
            ReadShareGroupStateSummary: nothing
            StreamsGroupHeartbeat: READ Group(groupId)
            StreamsGroupDescribe: DESCRIBE Group(groupIds)
            DescribeShareGroupOffsets: nothing
            AlterShareGroupOffsets: nothing
            DeleteShareGroupOffsets: nothing
            """;

    private final MemoryNode node = new MemoryNode();
    private final List<String> counted = new ArrayList<>();

    @AutoClose
    private final Liveness liveness = MemoryBackend.livenessWithoutPeers();

    @Test
    void everyKeyNeedsItsPermissions() throws Exception {
        var table = new StringBuilder();
        for (ApiKeys key : served(apis(Authorizer.ALLOW_ALL))) {
            KafkaPermissions.Rule rule = KafkaPermissions.of(key);
            ApiMessage request = key.messageType.newRequest();
            fill(request);
            String notReady = rule.notReady() == Errors.NONE ? "" : "; " + rule.notReady();
            table.append(key.name + ": " + Permissions.text(rule.permissions().apply(request)) + notReady + "\n");
        }

        assertThat(table.toString()).isEqualTo(PERMISSIONS);
    }

    /** The requests are empty, to verify that a request without resources cannot bypass the authorizer. */
    @Test
    void aDeniedRequestGetsTheErrorResponseAndIsCounted() throws NodeStartException {
        List<Caller> callers = new ArrayList<>();
        KafkaApis apis = apis((caller, permission) -> {
            callers.add(caller);
            return false;
        });
        List<ApiKeys> guarded = served(apis).stream()
                .filter(key -> !PERMISSIONS.contains("\n" + key.name + ": nothing"))
                .toList();

        for (ApiKeys key : guarded) {
            KafkaRequest request = emptyRequest(key);
            Reply expected = Reply.error(request.body(), Errors.POLICY_VIOLATION.exception("denied"));

            assertThat(apis.handle(List.of(request)).get(0).join().message())
                    .as(key.name)
                    .isEqualTo(expected.message());
        }
        assertThat(callers)
                .hasSameSizeAs(guarded)
                .containsOnly(Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"));
        assertThat(counted)
                .isEqualTo(guarded.stream().map(key -> "kafka." + key.name).toList());
        assertThat(node.proposed).isEmpty();
    }

    @Test
    void aMetadataRequestCreatesNoTopicWithoutThePermissionToCreateIt() throws NodeStartException {
        KafkaApis apis = apis((caller, permission) -> permission.operation() != Permission.Operation.CREATE);
        var body = new MetadataRequest.Builder(List.of("orders"), /* allowAutoTopicCreation= */ true).build();

        assertThat(apis.handle(List.of(request(body))).get(0)).isCompleted();
        assertThat(node.proposed).containsOnly(Commands.barrier());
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
        if (key == ApiKeys.DESCRIBE_ACLS) {
            return request(
                    new DescribeAclsRequest.Builder(AclBindingFilter.ANY).build()); // An empty filter is invalid.
        }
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

    /**
     * Populates a request: each string is set to its field name, and each list of strings or messages gets one entry.
     */
    @SuppressWarnings("unchecked") // The entry has the element type of the collection.
    private static void fill(Object message) throws ReflectiveOperationException {
        for (Field field : message.getClass().getDeclaredFields()) {
            field.setAccessible(true);
            if (field.getType() == String.class && !Modifier.isStatic(field.getModifiers())) {
                field.set(message, field.getName());
            } else if (Collection.class.isAssignableFrom(field.getType())) {
                boolean list = field.getType() == List.class;
                Type type = list ? field.getGenericType() : field.getType().getGenericSuperclass();
                Class<?> element = (Class<?>) ((ParameterizedType) type).getActualTypeArguments()[0];
                var entries = (Collection<Object>)
                        (list
                                ? new ArrayList<>()
                                : field.getType().getConstructor().newInstance());
                if (element == String.class) {
                    entries.add(field.getName());
                } else if (Message.class.isAssignableFrom(element)) {
                    Object entry = element.getConstructor().newInstance();
                    fill(entry);
                    entries.add(entry);
                }
                field.set(message, entries);
            }
        }
    }
}
