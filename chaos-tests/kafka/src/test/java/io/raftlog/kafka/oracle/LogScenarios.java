package io.raftlog.kafka.oracle;

import io.raftlog.kafka.oracle.Connection.Call;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchRequestData.ReplicaState;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Scenarios for fetches, offsets and the order of requests, on a topic with two partitions. The logs may be empty, or
 * have records, a deleted prefix, transactions or an earlier leader epoch. The topic may also replace a deleted one of
 * the same name.
 */
final class LogScenarios {
    private static final int PARTITIONS = 2;
    private static final int NO_EPOCH = -1;
    private static final int FUTURE_EPOCH = 1_000;

    private final Session s;
    private final String topic;
    /**
     * Whether the scenario may write transactions. If it does, fetches avoid small size limits: Kafka's transaction
     * markers are smaller than raftlog's, so different batches would fit. Once a transaction is left open, no more are
     * written. Otherwise Kafka's fetch responses would list aborted transactions beyond the returned records.
     */
    private final boolean transactional;
    /** The leader epochs that each partition has had, oldest first. The brokers number them differently. */
    private final List<List<Integer>> epochs = List.of(new ArrayList<>(), new ArrayList<>());
    /** The end offset that each partition would have if no write were refused. */
    private final long[] ends = new long[PARTITIONS];

    private final Uuid topicId;
    private Uuid formerTopicId = Session.UNKNOWN_TOPIC_ID;
    private int transactions;
    private boolean leftOpen;
    private boolean trimmed;

    private LogScenarios(Session s, String cleanupPolicy) {
        this.s = s;
        transactional = s.oneIn(2);
        if (s.oneIn(10)) {
            String former = s.createTopic("log", PARTITIONS, Map.of());
            s.send(Batches.produce(s, former, 0, records()));
            formerTopicId = s.topicId(former);
            s.deleteTopic(former);
        }
        topic = s.createTopic("log", PARTITIONS, Map.of("cleanup.policy", cleanupPolicy));
        topicId = s.topicId(topic);
        recordEpochs();
    }

    private static LogScenarios withHistory(Session s) {
        var log = new LogScenarios(s, "delete");
        log.change(s.between(0, 6));
        return log;
    }

    static void fetchRecords(Session s) {
        LogScenarios log = withHistory(s);
        for (int i = 0; i < 12; i++) {
            s.send(log.fetch());
        }
    }

    static void fetchInSession(Session s) {
        LogScenarios log = withHistory(s);
        int version = s.between(7, ApiKeys.FETCH.latestVersion(false));
        int id = 0;
        int epoch = 0;
        for (int i = 0; i < 10; i++) {
            FetchRequestData request = log.fetch()
                    .setSessionId(s.oneIn(15) ? -5 : id)
                    .setSessionEpoch(s.oneIn(8) ? s.anyOf(0, -1, -2, epoch + 1) : epoch);
            if (s.oneIn(2) && epoch > 0) {
                request.setTopics(List.of());
            }
            if (s.oneIn(5)) {
                request.forgottenTopicsData()
                        .add(new ForgottenTopic()
                                .setTopic(log.topic)
                                .setTopicId(log.topicId)
                                .setPartitions(s.listOf(0, 2, log::partition)));
            }
            FetchResponseData response = s.send(request, s.oneIn(15) ? s.anyOf(12, 13) : version);
            if (response.errorCode() == 0) {
                id = response.sessionId();
                epoch = id == 0 ? 0 : request.sessionEpoch() + 1;
            }
            log.change(s.between(0, 1));
        }
    }

    static void findOffsets(Session s) {
        LogScenarios log = withHistory(s);
        for (int i = 0; i < 12; i++) {
            s.send(log.listOffsets());
        }
        for (int i = 0; i < 3; i++) {
            s.send(log.offsetForLeaderEpoch());
        }
    }

    static void trim(Session s) {
        var log = new LogScenarios(s, s.mostly("delete", "compact", "compact,delete"));
        for (int i = 0; i < 4; i++) {
            log.change(s.between(0, 2));
            s.send(log.deleteRecords());
            s.send(s.oneIn(2) ? log.listOffsets() : log.fetch());
        }
    }

    static void routeBatches(Session s) {
        var log = new LogScenarios(s, "delete");
        for (int i = 0; i < 8; i++) {
            s.send(log.produce().setAcks(s.mostly((short) -1, (short) 1, (short) 2, (short) -2)));
        }
        log.fetchAll();
    }

    /**
     * Pipelines requests on one connection. Each request must see the effects of all earlier requests, and of no later
     * ones.
     */
    static void pipeline(Session s) {
        LogScenarios log = withHistory(s);
        Connection connection = s.connection("pipelined");
        List<Call<?>> calls = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            ApiMessage request = switch (s.between(0, 7)) {
                case 0 -> log.fetch().setMinBytes(1_000_000).setMaxWaitMs(20);
                case 1 -> log.fetch();
                case 2 -> log.listOffsets();
                case 3 -> log.offsetForLeaderEpoch();
                case 4 -> log.deleteRecords();
                case 5 -> log.produce();
                default -> log.append(s.between(0, 1)).setAcks(s.anyOf((short) -1, (short) 1, (short) 0));
            };
            calls.add(connection.queue(request, s.version(ApiKeys.forId(request.apiKey()))));
        }
        calls.add(connection.queue(log.listOffsets(), 7));
        calls.forEach(Call::get);
        log.fetchAll();
    }

    static void leaderEpochs(Session s) {
        LogScenarios log = withHistory(s);
        s.restart();
        s.describe(log.topic);
        log.recordEpochs();
        for (int i = 0; i < 4; i++) {
            for (int j = 0; j < 4; j++) {
                s.send(log.offsetForLeaderEpoch());
                s.send(log.listOffsets());
                s.send(log.fetch());
            }
            log.change(2);
        }
    }

    private void recordEpochs() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            epochs.get(partition).add(s.leaderEpoch(topic, partition));
        }
    }

    private void change(int steps) {
        for (int i = 0; i < steps; i++) {
            int partition = s.between(0, PARTITIONS - 1);
            switch (s.between(0, 5)) {
                case 0, 2 -> {
                    if (transactional && !leftOpen) {
                        transaction(partition);
                    }
                }
                case 1 ->
                    s.send(deleteRecords(List.of(new DeleteRecordsTopic()
                            .setName(topic)
                            .setPartitions(List.of(new DeleteRecordsPartition()
                                    .setPartitionIndex(partition)
                                    .setOffset(s.between(-1, (int) ends[partition])))))));
                default -> s.send(append(partition));
            }
        }
    }

    /** Writes a transaction, and commits it, aborts it or leaves it open. */
    private void transaction(int partition) {
        String id = s.name("transaction" + transactions++);
        InitProducerIdResponseData producer =
                s.send(new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(600_000), 5);
        leftOpen = s.oneIn(3);
        int count = batchSize(2);
        MemoryRecords records = MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.producerId(), producer.producerEpoch(), 0, Batches.records(s, count));
        s.send(produce(partition, records).setTransactionalId(id), 12);
        ends[partition] += count;
        if (!leftOpen) {
            s.send(
                    new EndTxnRequestData()
                            .setTransactionalId(id)
                            .setProducerId(producer.producerId())
                            .setProducerEpoch(producer.producerEpoch())
                            .setCommitted(s.oneIn(2)),
                    5);
            ends[partition]++;
        }
    }

    private void fetchAll() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            s.send(listOffsets(List.of(new ListOffsetsTopic()
                    .setName(topic)
                    .setPartitions(List.of(new ListOffsetsPartition()
                            .setPartitionIndex(partition)
                            .setTimestamp(-1))))));
            s.send(Batches.fetch(s, topic, partition, 0));
        }
    }

    // The methods from here on choose random field values.

    private record Named(String name, Uuid id) {}

    private Named topic() {
        return s.oneIn(8)
                ? new Named(s.anyOf(s.name("unknown"), "", "not a name"), formerTopicId)
                : new Named(topic, topicId);
    }

    private int partition() {
        return s.oneIn(10) ? s.anyOf(-1, PARTITIONS, Integer.MAX_VALUE) : s.between(0, PARTITIONS - 1);
    }

    private long offset(int partition) {
        int end = (int) ends[Math.floorMod(partition, PARTITIONS)];
        return s.mostly((long) s.between(0, end), -1L, -2L, end + 1L, Long.MAX_VALUE, Long.MIN_VALUE);
    }

    /** A past or current leader epoch, no epoch, or a future one. */
    private int epoch(int partition) {
        return s.mostly(s.anyOf(epochs.get(Math.floorMod(partition, PARTITIONS))), NO_EPOCH, FUTURE_EPOCH);
    }

    private int currentEpoch(int partition) {
        return s.oneIn(2) ? NO_EPOCH : s.oneIn(20) ? -2 : epoch(partition);
    }

    private int maxBytes() {
        return transactional ? 1 << 20 : s.mostly(1 << 20, 0, 1, 200, Integer.MAX_VALUE);
    }

    private byte isolationLevel() {
        return (byte) s.between(0, 1);
    }

    private MemoryRecords records() {
        return MemoryRecords.withRecords(Compression.NONE, Batches.records(s, batchSize(s.between(1, 3))));
    }

    /**
     * Returns the number of records for a batch. It is 1 once a transaction is left open, so that DeleteRecords cannot
     * split a batch. A split would make Kafka report a deleted offset as the last stable offset.
     */
    private int batchSize(int records) {
        return leftOpen ? 1 : records;
    }

    // The methods from here on build requests.

    private ProduceRequestData append(int partition) {
        MemoryRecords records = records();
        ends[partition] += records.firstBatch().countOrNull();
        return produce(partition, records);
    }

    private ProduceRequestData produce(int partition, MemoryRecords records) {
        return Batches.produce(s, topic, partition, records);
    }

    /** A random produce request. It names no partition twice, because Kafka would silently drop one of the batches. */
    private ProduceRequestData produce() {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(s.mostly(30_000, 0, -1));
        Set<List<Object>> named = new LinkedHashSet<>();
        for (Named each : s.listOf(s.mostly(1, 0), 2, this::topic)) {
            var data = new TopicProduceData().setName(each.name()).setTopicId(each.id());
            for (int partition : s.listOf(s.mostly(1, 0), 2, this::partition)) {
                if (named.add(List.of(each.id(), partition))) {
                    data.partitionData()
                            .add(new PartitionProduceData().setIndex(partition).setRecords(records()));
                }
            }
            request.topicData().add(data);
        }
        return request;
    }

    private FetchRequestData fetch() {
        int replica = s.oneIn(20) ? s.anyOf(-2, 7) : -1;
        return new FetchRequestData()
                .setReplicaId(replica)
                .setReplicaState(new ReplicaState().setReplicaId(replica))
                .setMaxWaitMs(s.mostly(0, -1, 1))
                .setMinBytes(s.mostly(1, 0, -1, Integer.MAX_VALUE))
                .setMaxBytes(maxBytes())
                .setIsolationLevel(isolationLevel())
                .setRackId(s.mostly("", "rack"))
                .setTopics(s.listOf(s.mostly(1, 0), 2, () -> {
                    Named named = topic();
                    return new FetchTopic()
                            .setTopic(named.name())
                            .setTopicId(named.id())
                            .setPartitions(s.listOf(s.mostly(1, 0), 2, this::fetchPartition));
                }));
    }

    private FetchPartition fetchPartition() {
        int partition = partition();
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset(partition))
                .setCurrentLeaderEpoch(currentEpoch(partition))
                .setLastFetchedEpoch(s.oneIn(6) ? epoch(partition) : NO_EPOCH)
                .setPartitionMaxBytes(maxBytes());
    }

    private ListOffsetsRequestData listOffsets() {
        return listOffsets(s.listOf(
                        s.mostly(1, 0),
                        s.mostly(1, 2),
                        () -> new ListOffsetsTopic()
                                .setName(topic().name())
                                .setPartitions(s.listOf(s.mostly(1, 0), s.mostly(1, 3), this::listOffsetsPartition))))
                .setReplicaId(s.mostly(-1, -2, 0))
                .setIsolationLevel(isolationLevel());
    }

    private static ListOffsetsRequestData listOffsets(List<ListOffsetsTopic> topics) {
        return new ListOffsetsRequestData().setReplicaId(-1).setTopics(topics);
    }

    /**
     * Builds a random lookup. MAX_TIMESTAMP is used only before any deletion, because Kafka could return a deleted
     * record.
     */
    private ListOffsetsPartition listOffsetsPartition() {
        int partition = partition();
        long timestamp = s.oneIn(2)
                ? s.mostly(s.pastMs + s.between(0, 110), 0L, Long.MAX_VALUE, Long.MIN_VALUE)
                : s.mostly((long) s.between(trimmed ? -2 : -3, -1), -4L, -5L, -6L, -7L);
        return new ListOffsetsPartition()
                .setPartitionIndex(partition)
                .setCurrentLeaderEpoch(currentEpoch(partition))
                .setTimestamp(timestamp);
    }

    private OffsetForLeaderEpochRequestData offsetForLeaderEpoch() {
        var request = new OffsetForLeaderEpochRequestData().setReplicaId(s.mostly(-1, -2, 7));
        for (Named each : s.listOf(s.mostly(1, 0), 2, this::topic)) {
            var requested = new OffsetForLeaderTopic().setTopic(each.name());
            for (int partition : s.listOf(s.mostly(1, 0), 3, this::partition)) {
                requested
                        .partitions()
                        .add(new OffsetForLeaderPartition()
                                .setPartition(partition)
                                .setCurrentLeaderEpoch(currentEpoch(partition))
                                .setLeaderEpoch(epoch(partition)));
            }
            request.topics().add(requested);
        }
        return request;
    }

    private DeleteRecordsRequestData deleteRecords() {
        return deleteRecords(s.listOf(s.mostly(1, 0), 2, () -> {
                    var requested = new DeleteRecordsTopic().setName(topic().name());
                    for (int partition : s.listOf(s.mostly(1, 0), 2, this::partition)) {
                        requested
                                .partitions()
                                .add(new DeleteRecordsPartition()
                                        .setPartitionIndex(partition)
                                        .setOffset(offset(partition)));
                    }
                    return requested;
                }))
                .setTimeoutMs(s.mostly(30_000, 0, -1));
    }

    private DeleteRecordsRequestData deleteRecords(List<DeleteRecordsTopic> topics) {
        trimmed = true;
        return new DeleteRecordsRequestData().setTimeoutMs(30_000).setTopics(topics);
    }
}
