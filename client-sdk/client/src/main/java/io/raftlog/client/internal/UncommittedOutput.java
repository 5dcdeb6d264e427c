package io.raftlog.client.internal;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Output;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.RecordProcessor;
import io.raftlog.client.Serde;
import io.raftlog.client.Serdes;
import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.internal.producer.EncodedRecord;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Calls a {@link RecordProcessor}, and keeps its output for each record until that output is committed. If the
 * processor throws, its output for that record is discarded.
 *
 * <p>Thread-safe.
 */
final class UncommittedOutput<K, V> implements RecordHandler<K, V>, HandlerProcessing.Results<K, V> {
    private final RecordProcessor<K, V> processor;
    private final ClusterRouter router;
    private final RecordEncoder<K, V> encoder;
    private final String groupId;
    private final Optional<String> deadLetterTopic;

    /** The uncommitted output, by input partition and input offset. A record without output maps to an empty list. */
    private final Map<TopicPartition, SortedMap<Long, List<EncodedRecord>>> written = new HashMap<>();

    UncommittedOutput(
            RecordProcessor<K, V> processor,
            ClusterRouter router,
            RecordEncoder<K, V> encoder,
            String groupId,
            Optional<String> deadLetterTopic) {
        this.processor = processor;
        this.router = router;
        this.encoder = encoder;
        this.groupId = groupId;
        this.deadLetterTopic = deadLetterTopic;
        // Fail fast if the topic does not exist, rather than when the first record fails.
        deadLetterTopic.ifPresent(topic -> Failures.await(router.topicFor(Operation.WRITE, topic)));
    }

    @Override
    public void handle(ConsumerRecord<K, V> record) throws Exception {
        Collector collector = new Collector();
        processor.process(record, new TypedOutput<>(collector, encoder));
        keep(record, collector.end());
    }

    @Override
    public void failed(ConsumerRecord<K, V> record, int attempts, Throwable why) {
        if (deadLetterTopic.isEmpty()) {
            throw new HandlerFailedException(record.topicPartition(), record.offset(), attempts, why);
        }
        Collector collector = new Collector();
        new TypedOutput<>(collector, encoder.as(Serdes.bytes(), Serdes.bytes()))
                .send(DeadLetters.deadLetter(deadLetterTopic.get(), groupId, record, attempts, why));
        keep(record, collector.end());
    }

    private synchronized void keep(ConsumerRecord<K, V> record, List<EncodedRecord> output) {
        written.computeIfAbsent(record.topicPartition(), first -> new TreeMap<>())
                .put(record.offset(), output);
    }

    /** Returns the output of all input records below the given offsets, in offset order within each partition. */
    synchronized List<EncodedRecord> before(Map<OwnedPartition, Long> offsets) {
        List<EncodedRecord> output = new ArrayList<>();
        offsets.forEach(
                (partition, offset) -> before(partition, offset).values().forEach(output::addAll));
        return output;
    }

    /** Discards the output of all input records below the given offsets, after they have been committed. */
    synchronized void committed(Map<OwnedPartition, Long> offsets) {
        offsets.forEach((partition, offset) -> before(partition, offset).clear());
    }

    private SortedMap<Long, List<EncodedRecord>> before(OwnedPartition partition, long offset) {
        return written.getOrDefault(partition.name(), new TreeMap<>()).headMap(offset);
    }

    @Override
    public synchronized int held(TopicPartition partition) {
        SortedMap<Long, List<EncodedRecord>> records = written.get(partition);
        return records == null ? 0 : records.size();
    }

    @Override
    public synchronized void ended(TopicPartition partition) {
        written.remove(partition);
    }

    /** Collects the output of one input record. */
    private final class Collector {
        private final List<EncodedRecord> records = new ArrayList<>();
        private boolean ended;

        <A, B> void add(ProducerRecord<A, B> record, RecordEncoder<A, B> as) {
            EncodedRecord encoded;
            try {
                encoded = as.encode(record, Failures.await(router.topicFor(Operation.WRITE, record.topic())));
            } catch (CallFailedException e) {
                throw Failures.exception(e.failure(), e);
            }
            synchronized (this) {
                if (ended) {
                    throw new IllegalStateException("the processor has returned; records cannot be sent after that");
                }
                records.add(encoded);
            }
        }

        synchronized List<EncodedRecord> end() {
            ended = true;
            return records;
        }
    }

    private final class TypedOutput<A, B> implements Output<A, B> {
        private final Collector collector;
        private final RecordEncoder<A, B> as;

        TypedOutput(Collector collector, RecordEncoder<A, B> as) {
            this.collector = collector;
            this.as = as;
        }

        @Override
        public void send(ProducerRecord<A, B> record) {
            collector.add(record, as);
        }

        @Override
        public <C, D> Output<C, D> as(Serde<C> keys, Serde<D> values) {
            return new TypedOutput<>(collector, as.as(keys, values));
        }
    }
}
