package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Scenarios for the admin requests that concern the cluster and its replicas. */
final class ClusterScenarios {
    private static final int TIMEOUT_MS = 30_000;

    private ClusterScenarios() {}

    static void cluster(Session s) {
        for (int i = 0; i < 3; i++) {
            s.send(new ApiVersionsRequestData()
                    .setClientSoftwareName(s.mostly("oracle", "", "a b"))
                    .setClientSoftwareVersion("1.0"));
            s.send(
                    new ApiVersionsRequestData()
                            .setClientSoftwareName("oracle")
                            .setClientSoftwareVersion("1.0")
                            .setClusterId(s.anyOf("another", null))
                            .setNodeId(s.anyOf(1, 2, -1)),
                    5);
            s.send(new DescribeClusterRequestData()
                    .setEndpointType(s.mostly(1, 0, 2, 9).byteValue())
                    .setIncludeClusterAuthorizedOperations(s.oneIn(2))
                    .setIncludeFencedBrokers(s.oneIn(2)));
            s.send(DescribeQuorumRequest.singletonRequest(
                    new TopicPartition(s.mostly("__cluster_metadata", "nope"), s.mostly(0, 1))));
            // Request only feature levels that both brokers already have, or that neither supports.
            var update =
                    new UpdateFeaturesRequestData().setTimeoutMs(TIMEOUT_MS).setValidateOnly(s.oneIn(2));
            update.featureUpdates()
                    .add(new FeatureUpdateKey()
                            .setFeature(s.anyOf("group.version", "streams.version", "nope"))
                            .setMaxVersionLevel(s.mostly(1, 9, -1).shortValue()));
            s.send(update);
        }
        s.send(new UnregisterBrokerRequestData().setBrokerId(s.anyOf(2, -1)));
        s.send(new UnregisterControllerRequestData().setControllerId(s.anyOf(2, -1)));
        var voter = new AddRaftVoterRequestData()
                .setClusterId(null)
                .setTimeoutMs(TIMEOUT_MS)
                .setVoterId(2)
                .setVoterDirectoryId(new Uuid(2, 2));
        voter.listeners()
                .add(new AddRaftVoterRequestData.Listener()
                        .setName("CONTROLLER")
                        .setHost("127.0.0.1")
                        .setPort(1));
        s.send(voter);
        s.send(new RemoveRaftVoterRequestData().setClusterId(null).setVoterId(2).setVoterDirectoryId(new Uuid(2, 2)));
    }

    static void replicas(Session s) {
        s.createTopic("a", 2, Map.of());
        for (int i = 0; i < 2; i++) {
            var elect = new ElectLeadersRequestData()
                    .setElectionType(s.mostly(0, 1, 1, 9).byteValue());
            elect.topicPartitions()
                    .addAll(s.listOf(
                            0, 2, () -> new TopicPartitions().setTopic(topic(s)).setPartitions(partitions(s))));
            s.send(s.oneIn(4) ? elect.setTopicPartitions(null) : elect);

            s.send(new AlterPartitionReassignmentsRequestData()
                    .setAllowReplicationFactorChange(s.oneIn(2))
                    .setTopics(s.listOf(
                            0,
                            2,
                            () -> new ReassignableTopic()
                                    .setName(topic(s))
                                    .setPartitions(partitions(s).stream()
                                            .map(partition -> new ReassignablePartition()
                                                    .setPartitionIndex(partition)
                                                    .setReplicas(s.oneIn(4) ? null : TopicScenarios.nodes(s)))
                                            .toList()))));
            s.send(new ListPartitionReassignmentsRequestData()
                    .setTopics(
                            s.oneIn(2)
                                    ? null
                                    : s.listOf(
                                            0,
                                            2,
                                            () -> new ListPartitionReassignmentsTopics()
                                                    .setName(topic(s))
                                                    .setPartitionIndexes(partitions(s)))));

            var describe = new DescribeLogDirsRequestData();
            describe.topics()
                    .addAll(s.listOf(
                            0,
                            2,
                            () -> new DescribableLogDirTopic()
                                    .setTopic(topic(s))
                                    .setPartitions(partitions(s))));
            s.send(s.oneIn(3) ? describe.setTopics(null) : describe);

            var directory = new AlterReplicaLogDir().setPath(s.mostly(logDir(s), "/nope", "", "\0"));
            directory
                    .topics()
                    .add(new AlterReplicaLogDirTopic().setName(topic(s)).setPartitions(partitions(s)));
            var move = new AlterReplicaLogDirsRequestData();
            move.dirs().add(directory);
            s.send(move);
        }
    }

    private static String logDir(Session s) {
        return s.broker
                .<DescribeLogDirsResponseData>send(new DescribeLogDirsRequestData().setTopics(null), 4)
                .results()
                .get(0)
                .logDir();
    }

    private static String topic(Session s) {
        return s.mostly(s.name("a"), s.name("b"), "");
    }

    private static List<Integer> partitions(Session s) {
        return s.listOf(0, 2, () -> s.mostly(s.between(0, 1), -1, 2));
    }
}
