package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Acls;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.AlterAclsRequest;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a user cannot hide a change from the audit log. */
@Slow("starts a secured node")
class AuditedChangesTest {
    @Test
    void aDeletionIsRecordedAfterDryRunsAndDenialsAndAFloodIsToldToRetry(@TempDir Path folder) throws Exception {
        try (TestCluster cluster =
                new TestCluster(folder, 1).withKafka().secured().start()) {
            cluster.createPartition(RawKafkaClient.TOPIC);
            var port = new SecuredKafkaPort(cluster, 1);
            port.createUser("shop");
            cluster.client(1)
                    .security()
                    .alterAcls(AlterAclsRequest.newBuilder()
                            .addAdd(SecurityProtos.toProto(Acls.of("alter topic own*")))
                            .addAdd(SecurityProtos.toProto(Acls.of("read group billing")))
                            .build());
            List<String> topics = Stream.concat(
                            IntStream.range(0, 20).mapToObj(i -> "denied" + i), Stream.of(RawKafkaClient.TOPIC))
                    .toList();
            Path log = NodeConfig.of(cluster.settings(1)).dataDirectory().resolve("audit.log");

            try (RawKafkaClient client = port.loggedIn("shop")) {
                assertThat(dryRun(client)).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                assertThat(client.call(
                                        ApiKeys.DELETE_TOPICS,
                                        (short) 5,
                                        new DeleteTopicsRequestData().setTopicNames(topics))
                                .errorCounts())
                        .containsEntry(Errors.NONE, 1);

                TestCluster.eventually()
                        .until(() -> Files.readString(log)
                                .contains("\"delete\",\"resource\":\"topic:" + RawKafkaClient.TOPIC));
                var reset = new OffsetCommitRequestData().setGroupId("billing");
                reset.topics()
                        .add(new OffsetCommitRequestTopic()
                                .setName("own")
                                .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedLeaderEpoch(1))));
                client.call(ApiKeys.OFFSET_COMMIT, (short) 8, reset);
                TestCluster.eventually()
                        .until(() -> Files.readAllLines(log).stream()
                                .anyMatch(line -> line.contains("\"allowed\"") && line.contains("group:billing")));

                TestCluster.eventually().until(() -> dryRun(client).contains(Errors.THROTTLING_QUOTA_EXCEEDED));
            }
        }
    }

    private static Set<Errors> dryRun(RawKafkaClient client) throws IOException {
        var request = new CreatePartitionsRequestData().setValidateOnly(true);
        for (int i = 0; i < 1_000; i++) {
            request.topics()
                    .add(new CreatePartitionsTopic()
                            .setName("own".repeat(70) + UUID.randomUUID())
                            .setCount(2)
                            .setAssignments(null));
        }
        return client.call(ApiKeys.CREATE_PARTITIONS, (short) 3, request)
                .errorCounts()
                .keySet();
    }
}
