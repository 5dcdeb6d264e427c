package io.raftlog.kafka.oracle;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** The requests of share groups (KIP-932). */
final class ShareGroupScenarios {
    private static final int RECORDS = 8;
    private static final int MAX_WAIT_MS = 20_000;
    private static final byte ACCEPT = 1;
    private static final byte RELEASE = 2;
    private static final byte REJECT = 3;
    private static final byte RENEW = 4;

    private final Session s;
    private final String group;
    private final String topic;
    private final String member;
    private final Uuid topicId;
    private int epoch;

    private ShareGroupScenarios(Session s) {
        this.s = s;
        this.group = s.name("g");
        this.topic = s.createTopic("a", 1, Map.of());
        this.member = new Uuid(1, s.random.nextLong()).toString();
        this.topicId = s.topicId(topic);
        s.send(
                Batches.produce(s, topic, 0, MemoryRecords.withRecords(Compression.NONE, Batches.records(s, RECORDS))),
                9);
    }

    /** A worker acquires all records, acknowledges them in valid and invalid ways, and gets the released ones again. */
    static void acknowledgements(Session s) {
        var run = new ShareGroupScenarios(s);
        run.alter(run.group, run.topic, 0, 0);
        run.fetch();
        if (s.oneIn(2)) {
            run.acknowledge(run.epoch, 0, RECORDS - 1, List.of(RELEASE));
            run.fetch();
        }
        // Offset 0 stays unfinished, because Kafka stores a new start offset late. Only the last is finished twice.
        Set<Long> finished = new HashSet<>();
        for (int step = 0; step < 10; step++) {
            long first = s.between(1, RECORDS - 3);
            long last = s.mostly(first, first - 1, first + 1, first + RECORDS);
            int sessionEpoch = s.mostly(run.epoch, 0, run.epoch + 1);
            List<Byte> types = s.mostly(
                    List.of(s.anyOf(ACCEPT, RELEASE, REJECT, RENEW)),
                    List.of(),
                    List.of((byte) 9),
                    List.of(ACCEPT, REJECT));
            if (!finished.contains(first)
                    && !finished.contains(last)
                    && run.acknowledge(sessionEpoch, first, last, types)
                    && (types.contains(ACCEPT) || types.contains(REJECT))) {
                finished.addAll(List.of(first, last));
            }
        }
        run.acknowledge(run.epoch, RECORDS - 1, RECORDS - 1, List.of(ACCEPT));
        run.acknowledge(run.epoch, RECORDS - 1, RECORDS - 1, List.of(ACCEPT));
        run.describe(run.group, false);
        run.acknowledge(-1, 1, 0, List.of(ACCEPT));
        run.acknowledge(1, 0, 0, List.of(ACCEPT));
    }

    static void offsets(Session s) {
        var run = new ShareGroupScenarios(s);
        run.alter(run.group, run.topic, 0, 0);
        for (int step = 0; step < 8; step++) {
            String group = s.mostly(run.group, s.name("unknown"));
            String topic = s.mostly(run.topic, s.name("absent"));
            switch (s.between(0, 5)) {
                case 0, 1 -> run.alter(run.group, topic, s.mostly(0, 1), s.between(0, RECORDS));
                case 2 -> run.describe(group, s.oneIn(2));
                case 3 ->
                    s.send(new DeleteShareGroupOffsetsRequestData()
                            .setGroupId(group)
                            .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic))));
                case 4 ->
                    s.send(new ShareGroupDescribeRequestData()
                            .setGroupIds(List.of(group))
                            .setIncludeAuthorizedOperations(s.oneIn(2)));
                default -> GroupScenarios.anyRequest(s, run.group, run.topic);
            }
        }
    }

    /** A worker names a topic of another cluster beside one of this cluster, and acknowledges records of both. */
    static void unknownTopics(Session s) {
        var run = new ShareGroupScenarios(s);
        run.alter(run.group, run.topic, 0, 0);
        ShareFetchRequestData first = run.fetchRequest();
        first.topics().add(fetchTopic(Session.UNKNOWN_TOPIC_ID, List.of()));
        first.topics().add(fetchTopic(run.topicId, List.of()));
        s.send(first);
        run.acknowledge(Session.UNKNOWN_TOPIC_ID, run.epoch, 0, 0, List.of(ACCEPT));
        var released = new ShareFetchRequestData.AcknowledgementBatch()
                .setLastOffset(RECORDS - 1)
                .setAcknowledgeTypes(List.of(RELEASE));
        ShareFetchRequestData second = run.fetchRequest();
        second.topics().add(fetchTopic(Session.UNKNOWN_TOPIC_ID, List.of(released)));
        second.topics().add(fetchTopic(run.topicId, List.of(released)));
        s.send(second);
        ShareFetchRequestData third = run.fetchRequest();
        third.topics().add(fetchTopic(run.topicId, List.of(released)));
        third.forgottenTopicsData()
                .add(new ShareFetchRequestData.ForgottenTopic()
                        .setTopicId(Session.UNKNOWN_TOPIC_ID)
                        .setPartitions(List.of(0)));
        s.send(third);
    }

    /** The topic does not exist, because the time at which Kafka assigns a new partition varies. */
    static void heartbeats(Session s) {
        String group = s.name("g");
        GroupScenarios.configure(s, group, Map.of("share.assignment.interval.ms", "0"));
        int epoch = 0;
        for (int step = 0; step < 10; step++) {
            ShareGroupHeartbeatResponseData response = s.send(new ShareGroupHeartbeatRequestData()
                    .setGroupId(s.mostly(group, group, "", " "))
                    .setMemberId(s.mostly("member", "other", ""))
                    .setMemberEpoch(s.mostly(epoch, 0, -1, -2, epoch + 1))
                    .setRackId(s.mostly(null, "rack", ""))
                    .setSubscribedTopicNames(s.mostly(List.of(s.name("absent")), null, List.of())));
            epoch = response.errorCode() == Errors.NONE.code() ? Math.max(0, response.memberEpoch()) : epoch;
        }
        s.send(new ShareGroupDescribeRequestData().setGroupIds(List.of(group)));
        s.send(new DeleteGroupsRequestData().setGroupsNames(List.of(group)));
    }

    private void alter(String groupId, String name, int partition, long offset) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(groupId);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(name)
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition()
                                .setPartitionIndex(partition)
                                .setStartOffset(offset))));
        s.send(request);
    }

    private void describe(String groupId, boolean all) {
        var named =
                new DescribeShareGroupOffsetsRequestTopic().setTopicName(topic).setPartitions(List.of(0));
        s.send(new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(groupId)
                        .setTopics(all ? null : List.of(named)))));
    }

    private void fetch() {
        ShareFetchRequestData request = fetchRequest();
        request.topics().add(fetchTopic(topicId, List.of()));
        s.send(request);
    }

    private ShareFetchRequestData fetchRequest() {
        return new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch++)
                .setMaxWaitMs(MAX_WAIT_MS)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setMaxRecords(100)
                .setBatchSize(100);
    }

    private static ShareFetchRequestData.FetchTopic fetchTopic(
            Uuid id, List<ShareFetchRequestData.AcknowledgementBatch> batches) {
        var fetched = new ShareFetchRequestData.FetchTopic().setTopicId(id);
        fetched.partitions().add(new ShareFetchRequestData.FetchPartition().setAcknowledgementBatches(batches));
        return fetched;
    }

    private boolean acknowledge(int sessionEpoch, long first, long last, List<Byte> types) {
        return acknowledge(topicId, sessionEpoch, first, last, types);
    }

    /** Returns whether the broker has taken the acknowledgement. */
    private boolean acknowledge(Uuid id, int sessionEpoch, long first, long last, List<Byte> types) {
        boolean renews = types.contains(RENEW);
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(sessionEpoch)
                .setIsRenewAck(renews);
        var acknowledged = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(id);
        acknowledged
                .partitions()
                .add(new ShareAcknowledgeRequestData.AcknowledgePartition()
                        .setAcknowledgementBatches(List.of(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                                .setFirstOffset(first)
                                .setLastOffset(last)
                                .setAcknowledgeTypes(types))));
        request.topics().add(acknowledged);
        ShareAcknowledgeResponseData response = s.send(request, renews ? 2 : s.version(ApiKeys.SHARE_ACKNOWLEDGE));
        epoch += sessionEpoch == epoch ? 1 : 0;
        return response.responses().stream()
                .flatMap(each -> each.partitions().stream())
                .anyMatch(partition -> partition.errorCode() == Errors.NONE.code());
    }
}
