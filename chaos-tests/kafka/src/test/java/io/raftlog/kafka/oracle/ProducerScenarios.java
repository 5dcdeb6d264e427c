package io.raftlog.kafka.oracle;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequestCollection;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Scenarios for an idempotent or transactional producer. Most of its requests are valid, and some violate the protocol.
 */
final class ProducerScenarios {
    private static final int TIMEOUT_MS = 600_000;
    private static final long UNKNOWN_PRODUCER = 1L << 40;
    private static final int PARTITIONS = 2;

    private record Sent(int partition, MemoryRecords records) {}

    private final Session s;
    private final String topic;
    /** The transactional id, or null if the producer is only idempotent. */
    private final String transactionalId;
    /** Whether the producer uses the second version of the transaction protocol (KIP-890). */
    private final boolean transactionV2;

    private final List<Sent> sent = new ArrayList<>();
    private long id = -1;
    private short epoch = -1;
    private int[] sequences = new int[PARTITIONS];

    private ProducerScenarios(Session s, String transactionalId, boolean transactionV2) {
        this.s = s;
        this.topic = s.createTopic("t", PARTITIONS, Map.of());
        this.transactionalId = transactionalId;
        this.transactionV2 = transactionV2;
        var describe = new DescribeProducersRequestData()
                .setTopics(new TopicRequestCollection(
                        List.of(new TopicRequest().setName(topic).setPartitionIndexes(List.of(0, 1)))));
        s.<DescribeProducersResponseData>sendWhen(
                describe,
                0,
                response -> response.topics().get(0).partitions().stream()
                        .allMatch(partition -> partition.errorCode() == 0));
        init(new InitProducerIdRequestData().setTransactionalId(transactionalId).setTransactionTimeoutMs(TIMEOUT_MS));
    }

    static void idempotence(Session s) {
        var producer = new ProducerScenarios(s, null, s.oneIn(2));
        for (int step = s.between(4, 14); step > 0; step--) {
            switch (s.between(0, 9)) {
                case 0 -> producer.describeProducers();
                case 1 -> producer.continueAs(producer.id, producer.epoch + 1);
                case 2, 3 -> producer.retry();
                default -> producer.produce(s.between(0, PARTITIONS - 1));
            }
        }
        producer.describeProducers();
    }

    static void firstProtocol(Session s) {
        new ProducerScenarios(s, s.name("txn"), false).transactions();
    }

    static void secondProtocol(Session s) {
        new ProducerScenarios(s, s.name("txn"), true).transactions();
    }

    /**
     * Restarts the broker while a producer is active. A transactional producer has an open transaction at that time.
     */
    static void afterRestart(Session s) {
        var producer = new ProducerScenarios(s, s.oneIn(4) ? null : s.name("txn"), s.oneIn(2));
        boolean transactional = producer.transactionalId != null;
        if (transactional && !producer.transactionV2) {
            producer.addPartitions(List.of(0, 1));
        }
        producer.produce(0);
        if (transactional) {
            producer.commitOffsets();
        }
        s.restart();
        s.describe(producer.topic);
        producer.retry();
        producer.describeProducers();
        producer.produce(0);
        if (transactional) {
            producer.describeTransactions();
            producer.end();
            producer.transactions();
        }
    }

    static void producerIds(Session s) {
        var known = new InitProducerIdResponseData().setProducerId(UNKNOWN_PRODUCER);
        for (int step = 0; step < 8; step++) {
            var request = new InitProducerIdRequestData()
                    .setTransactionalId(s.mostly(s.name("txn"), null, "", s.name("a b/\u00fc")))
                    .setTransactionTimeoutMs(s.mostly(TIMEOUT_MS, 0, -1, 3_600_000, 3_600_001, Integer.MAX_VALUE));
            if (s.oneIn(2)) {
                request.setProducerId(s.mostly(known.producerId(), -1L, UNKNOWN_PRODUCER))
                        .setProducerEpoch((short) (known.producerEpoch() + s.mostly(0, -1, -1, -2, 1)));
            }
            InitProducerIdResponseData response = s.send(request);
            known = response.errorCode() == 0 ? response : known;
        }
        s.send(new DescribeTransactionsRequestData().setTransactionalIds(List.of(s.name("txn"), s.name("a b/\u00fc"))));
    }

    /**
     * Sends WriteTxnMarkers and AddPartitionsToTxn in the form that brokers use among themselves. Operators also send
     * WriteTxnMarkers, to abort a transaction.
     */
    static void markers(Session s) {
        var producer = new ProducerScenarios(s, s.name("txn"), false);
        producer.addPartitions(List.of(0));
        producer.produce(0);
        var marker = new WritableTxnMarker()
                .setProducerId(s.mostly(producer.id, UNKNOWN_PRODUCER))
                .setProducerEpoch(producer.anyEpoch())
                .setTransactionResult(s.oneIn(8))
                .setTopics(List.of(new WritableTxnMarkerTopic()
                        .setName(producer.anyTopic())
                        .setPartitionIndexes(List.of(s.mostly(0, 1, PARTITIONS)))));
        s.send(new WriteTxnMarkersRequestData().setMarkers(s.oneIn(8) ? List.of() : List.of(marker)));
        var verify = new AddPartitionsToTxnRequestData();
        verify.transactions()
                .add(new AddPartitionsToTxnTransaction()
                        .setTransactionalId(s.name("txn"))
                        .setVerifyOnly(true));
        s.send(verify, s.between(4, 5));
    }

    private void transactions() {
        for (int step = s.between(4, 14); step > 0; step--) {
            switch (s.between(0, 13)) {
                case 0 ->
                    init(new InitProducerIdRequestData()
                            .setTransactionalId(transactionalId)
                            .setTransactionTimeoutMs(TIMEOUT_MS));
                case 1 ->
                    init(new InitProducerIdRequestData()
                            .setTransactionalId(transactionalId)
                            .setTransactionTimeoutMs(TIMEOUT_MS)
                            .setProducerId(id)
                            .setProducerEpoch(anyEpoch()));
                case 2 -> retry();
                case 3 -> describeProducers();
                case 4 -> describeTransactions();
                case 5, 6 -> commitOffsets();
                case 7, 8, 9 -> end();
                default -> {
                    int partition = s.between(0, PARTITIONS - 1);
                    if (!transactionV2 && !s.oneIn(8)) {
                        addPartitions(s.mostly(
                                List.of(partition),
                                List.of(),
                                List.of(0, 1, 0),
                                List.of(partition, PARTITIONS),
                                List.of(-1)));
                    }
                    produce(partition);
                }
            }
        }
        describeTransactions();
        s.send(Batches.fetch(s, topic, 0, 0).setIsolationLevel((byte) 1));
        s.send(
                new OffsetFetchRequestData()
                        .setGroupId(s.name("group"))
                        .setRequireStable(s.oneIn(2))
                        .setTopics(List.of(
                                new OffsetFetchRequestTopic().setName(topic).setPartitionIndexes(List.of(0, 1)))),
                7);
    }

    private void init(InitProducerIdRequestData request) {
        InitProducerIdResponseData response = s.send(request);
        if (response.errorCode() == Errors.CONCURRENT_TRANSACTIONS.code() && !s.oneIn(4)) {
            response = s.send(request);
        }
        if (response.errorCode() == 0) {
            continueAs(response.producerId(), response.producerEpoch());
        }
    }

    private void continueAs(long newId, int newEpoch) {
        id = newId;
        epoch = (short) newEpoch;
        sequences = new int[PARTITIONS];
    }

    private void produce(int partition) {
        int count = s.between(1, 3);
        int sequence = Math.max(0, sequences[partition] + rarely(0, -1, -2, 1, 100));
        short with = (short) Math.max(0, anyEpoch());
        // Never bump the epoch in a non-transactional batch of a transactional producer. The partition's epoch would
        // then exceed the coordinator's, so the partition would reject later batches. The brokers would then differ,
        // because only raftlog would write a marker to it.
        short outside = transactionalId == null ? with : (short) Math.max(0, Math.min(with, epoch));
        MemoryRecords records = transactionalId == null || s.oneIn(20)
                ? MemoryRecords.withIdempotentRecords(
                        Compression.NONE, id, outside, sequence, Batches.records(s, count))
                : MemoryRecords.withTransactionalRecords(
                        Compression.NONE, anyId(), with, sequence, Batches.records(s, count));
        var batch = new Sent(partition, records);
        sent.add(batch);
        if (send(batch) == Errors.NONE) {
            sequences[partition] = sequence + count;
        }
    }

    private void retry() {
        if (!sent.isEmpty()) {
            // Retry only one of the last three batches, because Kafka remembers fewer batches per producer than
            // raftlog.
            send(s.anyOf(sent.subList(Math.max(0, sent.size() - 3), sent.size())));
        }
    }

    private Errors send(Sent batch) {
        ProduceRequestData request = Batches.produce(s, topic, batch.partition(), batch.records())
                .setTransactionalId(transactionalId == null ? null : rarely(transactionalId, null, s.name("unknown")));
        ProduceResponseData response =
                s.send(request, transactionV2 ? s.between(12, 13) : s.between(ApiKeys.PRODUCE.oldestVersion(), 11));
        return Errors.forCode(response.responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .errorCode());
    }

    private void addPartitions(List<Integer> partitions) {
        var topics = new AddPartitionsToTxnTopicCollection();
        topics.add(new AddPartitionsToTxnTopic().setName(anyTopic()).setPartitions(partitions));
        s.send(
                new AddPartitionsToTxnRequestData()
                        .setV3AndBelowTransactionalId(anyTransactionalId())
                        .setV3AndBelowProducerId(anyId())
                        .setV3AndBelowProducerEpoch(anyEpoch())
                        .setV3AndBelowTopics(topics),
                s.between(0, 3));
    }

    private void commitOffsets() {
        if (!transactionV2 && !s.oneIn(8)) {
            s.send(new AddOffsetsToTxnRequestData()
                    .setTransactionalId(anyTransactionalId())
                    .setProducerId(anyId())
                    .setProducerEpoch(anyEpoch())
                    .setGroupId(rarely(s.name("group"), "")));
        }
        var offsets = Stream.of(0, rarely(1, PARTITIONS, -1))
                .map(partition -> new TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(s.mostly(1L, -1L, 0L, Long.MAX_VALUE))
                        .setCommittedMetadata(s.mostly("m", null, "", "x".repeat(4097))))
                .toList();
        String committed = anyTopic();
        s.send(
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(anyTransactionalId())
                        .setProducerId(anyId())
                        .setProducerEpoch(anyEpoch())
                        .setGroupId(rarely(s.name("group"), ""))
                        .setMemberId(rarely("", "stranger"))
                        .setGenerationIdOrMemberEpoch(rarely(-1, 3))
                        .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                                .setName(committed)
                                .setTopicId(s.topicId(committed))
                                .setPartitions(offsets))),
                transactionV2 ? s.between(5, 6) : s.between(0, 4));
    }

    private void end() {
        var request = new EndTxnRequestData()
                .setTransactionalId(anyTransactionalId())
                .setProducerId(anyId())
                .setProducerEpoch(anyEpoch())
                .setCommitted(s.oneIn(2));
        int version = transactionV2 ? 5 : s.between(0, 4);
        EndTxnResponseData response = s.send(request, version);
        if (s.oneIn(4)) {
            s.send(request.duplicate().setCommitted(s.oneIn(2)), version);
        }
        if (transactionV2 && response.errorCode() == 0) {
            continueAs(response.producerId(), response.producerEpoch());
        }
    }

    private void describeProducers() {
        s.send(new DescribeProducersRequestData()
                .setTopics(new TopicRequestCollection(List.of(new TopicRequest()
                        .setName(s.mostly(topic, s.name("unknown"), "", "a b"))
                        .setPartitionIndexes(
                                s.mostly(List.of(0, 1), List.of(), List.of(0, 0), List.of(-1, PARTITIONS)))))));
    }

    private void describeTransactions() {
        s.send(new DescribeTransactionsRequestData()
                .setTransactionalIds(s.mostly(
                        List.of(transactionalId),
                        List.of(),
                        List.of("", s.name("unknown")),
                        List.of(transactionalId, transactionalId))));
        s.send(new ListTransactionsRequestData()
                .setStateFilters(s.mostly(
                        List.of(),
                        List.of("Ongoing"),
                        List.of("ongoing", "Empty", "ongoing"),
                        List.of("Dead", "PrepareEpochFence", "")))
                .setProducerIdFilters(s.mostly(List.of(), List.of(id), List.of(UNKNOWN_PRODUCER)))
                .setDurationFilter(s.mostly(-1L, -5L, 3_600_000L, Long.MAX_VALUE))
                .setTransactionalIdPattern(s.mostly(null, "", ".*txn", "txn", "(")));
    }

    private String anyTopic() {
        return rarely(topic, s.name("unknown"));
    }

    private String anyTransactionalId() {
        return rarely(transactionalId, "", s.name("unknown"));
    }

    private long anyId() {
        return rarely(id, UNKNOWN_PRODUCER);
    }

    private short anyEpoch() {
        return (short) (epoch + rarely(0, -1, -1, 1));
    }

    /**
     * Returns an edge value only one time in twelve. A request has several such fields, and most requests must succeed
     * for a run to make progress.
     */
    @SafeVarargs
    @SuppressWarnings("varargs")
    private <T> T rarely(T usual, T... edges) {
        return s.oneIn(12) ? s.anyOf(edges) : usual;
    }
}
