package io.raftlog.broker;

import static io.raftlog.broker.RawKafkaClient.TOPIC;
import static io.raftlog.broker.SecuredKafkaPort.describeTopic;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.protocol.v1.DeleteUserRequest;
import io.raftlog.protocol.v1.ListAclsRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.LongRunning;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is revoked through one node ends on the Kafka port of every node (KAFKA-9241). */
@LongRunning("three secured nodes; KafkaLoginTest deletes a user on one node in CI")
class RevocationTest {
    private static final short FETCH_VERSION = 12;

    private static TestCluster cluster;
    private static List<PartitionId> partitions;

    @BeforeAll
    static void startNodes(@TempDir Path folder) throws Exception {
        cluster = new TestCluster(folder, 3)
                .withKafka()
                .secured()
                .with(TestCluster.STEADY_LEADERS)
                .start();
        ByteString topicId = cluster.createStable(TOPIC, 3, Map.of());
        partitions = IntStream.range(0, 3)
                .mapToObj(i -> TestClient.partition(topicId, i))
                .toList();
    }

    @AfterAll
    static void stopNodes() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aFetchSessionGetsNoRecordThatIsWrittenAfterItsAclWasDeleted(int nodeId) throws Exception {
        String user = "reader-" + nodeId;
        var port = new SecuredKafkaPort(cluster, nodeId);
        port.createUser(user);
        PartitionId led = partitions.stream()
                .filter(id -> cluster.leaderOf(id) == nodeId)
                .findFirst()
                .orElseThrow();
        var opening = (FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH);
        opening.setSessionEpoch(0).topics().get(0).partitions().get(0).setPartition(led.getPartition());
        var removal = AlterAclsRequest.newBuilder().addRemove(SecurityProtos.toProto(SecuredKafkaPort.aclOf(user)));

        try (RawKafkaClient reader = port.loggedIn(user)) {
            var opened = (FetchResponse) reader.call(ApiKeys.FETCH, FETCH_VERSION, opening);
            assertThat(opened.errorCounts()).containsOnlyKeys(Errors.NONE);
            var next = new FetchRequestData()
                    .setSessionId(opened.sessionId())
                    .setMinBytes(1)
                    .setMaxWaitMs(600_000);
            reader.send(ApiKeys.FETCH, FETCH_VERSION, 1, next.setSessionEpoch(1));

            assertThat(cluster.client(1).security().alterAcls(removal.build()).getRemovedCount())
                    .isOne();
            cluster.append(led, "too late");

            assertDenied((FetchResponse) reader.receive(ApiKeys.FETCH, FETCH_VERSION, 1));
            assertDenied((FetchResponse) reader.call(ApiKeys.FETCH, FETCH_VERSION, next.setSessionEpoch(2)));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aDeletedUserLosesItsConnection(int nodeId) throws Exception {
        String user = "leaver-" + nodeId;
        var port = new SecuredKafkaPort(cluster, nodeId);
        port.createUser(user);

        try (RawKafkaClient client = port.loggedIn(user)) {
            assertThat(describeTopic(client)).isEqualTo(Errors.NONE);

            cluster.client(1)
                    .security()
                    .deleteUser(DeleteUserRequest.newBuilder().setName(user).build());

            assertThat(client.isClosed()).isTrue();
        }
    }

    @Test
    void aChangeThatForbidsFailsWhileANodeMayStillAllowTheAccess(@TempDir Path folder) throws Exception {
        try (var nodes = new TestCluster(folder, 3).secured().start()) {
            var security = nodes.client(1).security();
            var rule = SecurityProtos.toProto(SecuredKafkaPort.aclOf("ann"));
            nodes.stop(3);
            TestCluster.eventually()
                    .until(() -> !security.alterAcls(
                                    AlterAclsRequest.newBuilder().addAdd(rule).build())
                            .hasError());

            var error = security.alterAcls(
                            AlterAclsRequest.newBuilder().addRemove(rule).build())
                    .getError();

            assertThat(error.getCode()).isEqualTo(ErrorCode.CHANGE_UNCONFIRMED.id());
            assertThat(error.getMessage()).contains("is stored", "[3]");
            assertThat(security.listAcls(ListAclsRequest.getDefaultInstance()).getAclsList())
                    .isEmpty();
        }
    }

    private static void assertDenied(FetchResponse response) {
        FetchResponseData.PartitionData partition =
                response.data().responses().get(0).partitions().get(0);
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(FetchResponse.recordsSize(partition)).isZero();
    }
}
