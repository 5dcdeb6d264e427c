package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;

/** Creates, grows, describes and deletes topics. */
final class TopicScenarios {
    private static final int TIMEOUT_MS = 30_000;

    private TopicScenarios() {}

    /** Returns a random topic name. It is usually valid, and drawn from a small set so that names repeat. */
    static String name(Session s) {
        return s.mostly(
                s.name(s.anyOf("a", "b", "c.d", "c_d")),
                "",
                ".",
                s.name("a b"),
                s.name("x".repeat(249)),
                "__cluster_metadata");
    }

    static void createTopics(Session s) {
        for (int i = 0; i < 4; i++) {
            var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS).setValidateOnly(s.oneIn(4));
            List<CreatableTopic> topics = s.listOf(0, 3, () -> topic(s));
            // Avoid colliding names in one request: Kafka checks only against existing topics, and would create both.
            if (topics.stream().anyMatch(topic -> topic.name().equals(s.name("c.d")))) {
                topics.removeIf(topic -> topic.name().equals(s.name("c_d")));
            }
            request.topics().addAll(topics);
            s.send(request);
        }
        s.send(new MetadataRequestData().setTopics(null), 12);
    }

    private static CreatableTopic topic(Session s) {
        var topic = new CreatableTopic().setName(name(s));
        if (s.oneIn(3)) {
            topic.setNumPartitions(s.mostly(-1, 1))
                    .setReplicationFactor(s.mostly(-1, 1).shortValue());
            for (int partition = s.between(0, 1); partition >= 0; partition--) {
                topic.assignments()
                        .add(new CreatableReplicaAssignment()
                                .setPartitionIndex(s.mostly(partition, -1, 0, 5))
                                .setBrokerIds(nodes(s)));
            }
        } else {
            topic.setNumPartitions(s.mostly(s.between(1, 2), -1, -1, 0, -2, 10_001))
                    .setReplicationFactor(
                            s.mostly(1, -1, 0, -2, 2, 3, 4, 32_767).shortValue());
        }
        for (int i = s.anyOf(0, 0, 1, 2); i > 0; i--) {
            String key = ConfigScenarios.key(s);
            topic.configs().add(new CreatableTopicConfig().setName(key).setValue(ConfigScenarios.value(s, key)));
        }
        return topic;
    }

    static List<Integer> nodes(Session s) {
        return s.mostly(List.of(1), List.of(), List.of(1, 1), List.of(2), List.of(1, 2), List.of(-1));
    }

    static void changeTopics(Session s) {
        s.createTopic("a", 1, Map.of());
        s.createTopic("b", 2, Map.of());
        for (int i = 0; i < 2; i++) {
            var grow =
                    new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MS).setValidateOnly(s.oneIn(4));
            grow.topics()
                    .addAll(s.listOf(
                            0,
                            2,
                            () -> new CreatePartitionsTopic()
                                    .setName(s.mostly(s.name(s.anyOf("a", "b")), name(s)))
                                    .setCount(s.mostly(s.between(2, 3), 1, 0, -1, 20_000))
                                    .setAssignments(
                                            s.oneIn(2)
                                                    ? null
                                                    : s.listOf(
                                                            0,
                                                            2,
                                                            () -> new CreatePartitionsAssignment()
                                                                    .setBrokerIds(nodes(s))))));
            s.send(grow);
        }
        for (int i = 0; i < 2; i++) {
            s.send(new MetadataRequestData().setTopics(null), 12);
            var delete = new DeleteTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
            short version = s.oneIn(2) ? 6 : s.version(ApiKeys.DELETE_TOPICS);
            if (version < 6) {
                delete.setTopicNames(s.listOf(0, 3, () -> name(s)));
            } else {
                delete.setTopics(s.listOf(0, 3, () -> deletion(s)));
            }
            s.send(delete, version);
        }
        s.send(new MetadataRequestData().setTopics(null), 12);
    }

    private static DeleteTopicState deletion(Session s) {
        String name = name(s);
        var byName = new DeleteTopicState().setName(name);
        var byId = new DeleteTopicState().setTopicId(s.topicId(name));
        // An entry with both a name and an id is malformed. It gets a unique name, so that its result can be matched
        // although Kafka shuffles the results.
        var both = new DeleteTopicState().setName(s.name("both")).setTopicId(Session.UNKNOWN_TOPIC_ID);
        return s.mostly(s.anyOf(byName, byId), new DeleteTopicState(), both);
    }

    static void describeTopics(Session s) {
        s.createTopic("a", s.between(1, 3), Map.of());
        s.createTopic("c.d", 2, Map.of());
        for (int i = 0; i < 4; i++) {
            s.send(
                    new MetadataRequestData()
                            .setTopics(s.listOf(1, 3, () -> requestedTopic(s)))
                            .setIncludeClusterAuthorizedOperations(s.oneIn(2))
                            .setIncludeTopicAuthorizedOperations(s.oneIn(2))
                            .setAllowAutoTopicCreation(false),
                    s.between(4, ApiKeys.METADATA.latestVersion()));
        }
        // Before version 4, a request cannot disable topic auto-creation. In version 0, an empty list requests all
        // topics.
        s.send(new MetadataRequestData().setTopics(List.of()), s.between(0, 3));
        s.send(new MetadataRequestData().setTopics(null), s.between(1, ApiKeys.METADATA.latestVersion()));
        for (int i = 0; i < 3; i++) {
            s.send(new DescribeTopicPartitionsRequestData()
                    .setTopics(s.listOf(1, 3, () -> new TopicRequest().setName(name(s))))
                    .setResponsePartitionLimit(s.anyOf(2_000, 2, 1, 0, -1))
                    .setCursor(
                            s.oneIn(2)
                                    ? null
                                    : new Cursor().setTopicName(name(s)).setPartitionIndex(s.mostly(0, 1, 3, -1))));
        }
        s.send(new DescribeTopicPartitionsRequestData());
        s.send(new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(name(s)))));
    }

    private static MetadataRequestTopic requestedTopic(Session s) {
        String name = name(s);
        var byId = new MetadataRequestTopic().setName("").setTopicId(s.topicId(name));
        return s.mostly(new MetadataRequestTopic().setName(name), byId);
    }
}
