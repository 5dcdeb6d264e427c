package io.raftlog.kafka.oracle;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Scenarios that apply to all group types: finding the coordinator, committing offsets, describing groups, and group
 * settings.
 */
final class GroupScenarios {
    private static final byte GROUP = ConfigResource.Type.GROUP.id();
    private static final int MAX_METADATA_CHARS = 4_096;

    private GroupScenarios() {}

    static void findCoordinator(Session s) {
        for (int request = 0; request < 6; request++) {
            Supplier<String> key = () -> s.mostly(s.name("g"), "", " ", s.name("shop:orders"));
            s.send(new FindCoordinatorRequestData()
                    .setKeyType(s.mostly((byte) s.between(0, 1), (byte) 2, (byte) 3, (byte) -1))
                    .setKey(key.get())
                    .setCoordinatorKeys(s.listOf(0, 3, key)));
        }
    }

    /** Commits and fetches the offsets of a group without members, while its topic may be deleted and recreated. */
    static void offsets(Session s) {
        String topic = s.createTopic("a", 2, Map.of());
        String group = s.name(s.anyOf("g", "shop:orders #1", "\u00e9/\u4e16"));
        if (s.oneIn(4)) {
            s.send(commitWithTooMuchMetadata(s, group, topic));
        }
        for (int step = 0; step < 6; step++) {
            s.send(commitRequest(s, group, topic).setGenerationIdOrMemberEpoch(s.mostly(-1, 0, -2)));
            if (s.oneIn(8) && !s.topicId(topic).equals(Session.UNKNOWN_TOPIC_ID)) {
                s.deleteTopic(topic);
                if (s.oneIn(2)) {
                    s.createTopic("a", 1, Map.of());
                }
            }
            fetch(s, group, topic, null, -1);
            anyRequest(s, group, topic);
        }
    }

    /** Old clients commit with an empty group id. All runs share that group, so each run deletes it. */
    static void emptyGroupId(Session s) {
        String topic = s.createTopic("a", 2, Map.of());
        s.send(commitRequest(s, "", topic));
        fetch(s, "", topic, null, -1);
        anyRequest(s, "", topic);
        s.send(new DeleteGroupsRequestData().setGroupsNames(List.of("")));
    }

    static void offsetsAfterRestart(Session s) {
        String topic = s.createTopic("a", 2, Map.of());
        String group = s.name("g");
        configure(s, group, Map.of("consumer.session.timeout.ms", "50000"));
        s.send(commitRequest(s, group, topic));
        s.restart();
        fetch(s, group, topic, null, -1);
        anyRequest(s, group, topic);
        describeSettings(s, group);
    }

    static void settings(Session s) {
        for (int step = 0; step < 4; step++) {
            String group = s.mostly(s.name("g"), "", s.name("shop:orders"));
            Map<String, String> settings = new TreeMap<>();
            s.listOf(0, 2, () -> anySetting(s)).forEach(setting -> settings.put(setting.get(0), setting.get(1)));
            if (s.oneIn(3)) {
                var resource = new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(GROUP)
                        .setResourceName(group);
                settings.forEach((key, value) -> resource.configs()
                        .add(new AlterConfigsRequestData.AlterableConfig()
                                .setName(key)
                                .setValue(value)));
                var request = new AlterConfigsRequestData().setValidateOnly(s.oneIn(5));
                request.resources().add(resource);
                s.send(request);
            } else {
                var request = alterRequest(group, settings).setValidateOnly(s.oneIn(5));
                request.resources()
                        .forEach(resource -> resource.configs()
                                .forEach(config -> config.setConfigOperation((byte) (int) s.mostly(0, 1, 1, 2, 3))));
                s.send(request);
            }
            describeSettings(s, group);
        }
        s.send(new ListConfigResourcesRequestData().setResourceTypes(List.of(GROUP)), 1);
    }

    /** A random group setting, as a list of its key and its value. */
    private static List<String> anySetting(Session s) {
        List<String> usual = s.anyOf(List.of(
                List.of("consumer.session.timeout.ms", s.anyOf("44999", "45000", "60000", "60001")),
                List.of("consumer.heartbeat.interval.ms", s.anyOf("4999", "5000", "15000", "15001")),
                List.of("consumer.assignment.interval.ms", s.anyOf("0", "15000", "15001")),
                List.of("streams.session.timeout.ms", s.anyOf("44999", "50000")),
                List.of("streams.num.standby.replicas", s.anyOf("0", "2", "3")),
                List.of("streams.initial.rebalance.delay.ms", "0"),
                List.of("share.auto.offset.reset", s.anyOf("earliest", "by_duration:PT1H", "never")),
                List.of("errors.deadletterqueue.topic.name", "dlq.jobs"),
                List.of("unknown", "1")));
        return Arrays.asList(usual.get(0), s.mostly(usual.get(1), null, "", "-1", "many", "99999999999"));
    }

    private static void describeSettings(Session s, String group) {
        s.send(new DescribeConfigsRequestData()
                .setIncludeSynonyms(s.oneIn(2))
                .setIncludeDocumentation(s.oneIn(2))
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(GROUP)
                        .setResourceName(group)
                        .setConfigurationKeys(
                                s.mostly(null, List.of(), List.of("consumer.session.timeout.ms", "unknown"))))));
    }

    static void configure(Session s, String group, Map<String, String> settings) {
        s.send(alterRequest(group, new TreeMap<>(settings)));
    }

    private static IncrementalAlterConfigsRequestData alterRequest(String group, Map<String, String> settings) {
        var resource = new AlterConfigsResource().setResourceType(GROUP).setResourceName(group);
        settings.forEach((key, value) ->
                resource.configs().add(new AlterableConfig().setName(key).setValue(value)));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }

    /** Sends a random admin or offset request that is valid for any group type and state. */
    static void anyRequest(Session s, String group, String topic) {
        List<String> groups = s.listOf(0, 1, () -> s.anyOf(group, "", s.name("unknown")));
        groups.add(group);
        switch (s.between(0, 7)) {
            case 0 ->
                s.send(new DescribeGroupsRequestData().setGroups(groups).setIncludeAuthorizedOperations(s.oneIn(2)));
            case 1 ->
                s.send(new ConsumerGroupDescribeRequestData()
                        .setGroupIds(groups)
                        .setIncludeAuthorizedOperations(s.oneIn(2)));
            case 2 ->
                s.send(new StreamsGroupDescribeRequestData()
                        .setGroupIds(groups)
                        .setIncludeAuthorizedOperations(s.oneIn(2)));
            case 3 ->
                s.send(new ListGroupsRequestData()
                        .setStatesFilter(s.listOf(0, 2, () -> s.anyOf("Empty", "stable", " Stable", "", "none")))
                        .setTypesFilter(s.listOf(0, 1, () -> s.anyOf("classic", "Consumer", "streams", "", "none"))));
            case 4 -> s.send(new DeleteGroupsRequestData().setGroupsNames(groups));
            case 5 -> deleteOffsets(s, groups.get(0), topic);
            case 6 -> s.send(commitRequest(s, group, topic));
            default -> fetch(s, group, topic, null, -1);
        }
    }

    /** Builds an offset commit without a member id, as an admin tool would send it. */
    static OffsetCommitRequestData commitRequest(Session s, String group, String topic) {
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setRetentionTimeMs(s.mostly(-1L, 86_400_000L))
                .setTopics(anyTopics(s, topic).stream()
                        .map(name -> new OffsetCommitRequestTopic()
                                .setName(name)
                                .setTopicId(anyId(s, name))
                                .setPartitions(anyPartitions(s).stream()
                                        .map(partition -> anyOffset(s).setPartitionIndex(partition))
                                        .toList()))
                        .toList());
    }

    /**
     * Builds a commit in which one offset has too much metadata and the other is valid. The valid offset makes the
     * coordinators write a record. Without a record, they would create the group but not list it until some later
     * write.
     */
    private static OffsetCommitRequestData commitWithTooMuchMetadata(Session s, String group, String topic) {
        var refused = anyOffset(s).setPartitionIndex(1).setCommittedMetadata("x".repeat(MAX_METADATA_CHARS + 1));
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(topic)
                        .setTopicId(s.topicId(topic))
                        .setPartitions(List.of(anyOffset(s), refused))));
    }

    private static OffsetCommitRequestPartition anyOffset(Session s) {
        return new OffsetCommitRequestPartition()
                .setCommittedOffset(s.mostly((long) s.between(0, 9), -1L, -2L, Long.MAX_VALUE))
                .setCommittedLeaderEpoch(s.mostly(-1, 0, 7, -2))
                .setCommittedMetadata(s.mostly("", null, "note", "x".repeat(MAX_METADATA_CHARS)));
    }

    static void fetch(Session s, String group, String topic, String memberId, int memberEpoch) {
        int version = s.version(ApiKeys.OFFSET_FETCH);
        boolean all = version > 1 && s.oneIn(2);
        List<String> topics = anyTopics(s, topic);
        List<Integer> partitions = anyPartitions(s);
        List<String> groups =
                s.mostly(List.of(group), List.of(), List.of(group, group), List.of(group, s.name("unknown")));
        var request = new OffsetFetchRequestData()
                .setRequireStable(s.oneIn(2))
                .setGroupId(group)
                .setTopics(
                        all
                                ? null
                                : topics.stream()
                                        .map(name -> new OffsetFetchRequestTopic()
                                                .setName(name)
                                                .setPartitionIndexes(partitions))
                                        .toList());
        for (String groupId : groups) {
            request.groups()
                    .add(new OffsetFetchRequestGroup()
                            .setGroupId(groupId)
                            .setMemberId(memberId)
                            .setMemberEpoch(memberEpoch)
                            .setTopics(
                                    all
                                            ? null
                                            : topics.stream()
                                                    .map(name -> new OffsetFetchRequestTopics()
                                                            .setName(name)
                                                            .setTopicId(anyId(s, name))
                                                            .setPartitionIndexes(partitions))
                                                    .toList()));
        }
        s.send(request, version);
    }

    private static void deleteOffsets(Session s, String group, String topic) {
        var request = new OffsetDeleteRequestData().setGroupId(group);
        for (String name : anyTopics(s, topic)) {
            request.topics()
                    .add(new OffsetDeleteRequestTopic()
                            .setName(name)
                            .setPartitions(anyPartitions(s).stream()
                                    .map(partition -> new OffsetDeleteRequestPartition().setPartitionIndex(partition))
                                    .toList()));
        }
        s.send(request);
    }

    private static List<String> anyTopics(Session s, String topic) {
        return s.mostly(
                List.of(topic), List.of(), List.of(topic, topic), List.of(s.name("unknown"), topic), List.of(""));
    }

    private static Uuid anyId(Session s, String topic) {
        return topic.isEmpty() ? Uuid.ZERO_UUID : s.topicId(topic);
    }

    private static List<Integer> anyPartitions(Session s) {
        return s.mostly(
                s.anyOf(List.of(List.of(0), List.of(0, 1))), List.of(), List.of(0, 0), List.of(-1, 1), List.of(0, 2));
    }
}
