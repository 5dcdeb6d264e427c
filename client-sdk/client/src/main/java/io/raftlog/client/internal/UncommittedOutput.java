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
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Calls a {@link RecordProcessor}, and keeps its output for each record until that output is committed. If the
 * processor throws, its output for that record is discarded.
 *
 * <p>Thread-safe.
 */
final class UncommittedOutput<K, V> implements RecordHandler<K, V>, HandlerProcessing.Results<K, V> {
    private final RecordProcessor<K, V> processor;
    private final ClusterRouter router;
    private final Observers observers;
    private final RecordEncoder<K, V> encoder;
    private final String groupId;
    private final Optional<String> deadLetterTopic;

    /** The uncommitted output, by input partition and input offset. A record without output has an entry too. */
    private final Map<TopicPartition, SortedMap<Long, Collector>> written = new HashMap<>();

    UncommittedOutput(
            RecordProcessor<K, V> processor,
            ClusterRouter router,
            Observers observers,
            RecordEncoder<K, V> encoder,
            String groupId,
            Optional<String> deadLetterTopic) {
        this.processor = processor;
        this.router = router;
        this.observers = observers;
        this.encoder = encoder;
        this.groupId = groupId;
        this.deadLetterTopic = deadLetterTopic;
        // Fail fast if the topic does not exist, rather than when the first record fails.
        deadLetterTopic.ifPresent(topic -> Failures.await(router.topicFor(Operation.WRITE, topic)));
    }

    @Override
    public void handle(ConsumerRecord<K, V> record) throws Exception {
        Collector collector = new Collector();
        try {
            processor.process(record, new TypedOutput<>(collector, encoder));
        } catch (Throwable e) {
            collector.end().discard();
            throw e;
        }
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

    private synchronized void keep(ConsumerRecord<K, V> record, Collector output) {
        Collector replaced = written.computeIfAbsent(record.topicPartition(), first -> new TreeMap<>())
                .put(record.offset(), output);
        if (replaced != null) {
            replaced.discard();
        }
    }

    /** Returns the output of all input records below the given offsets, in offset order within each partition. */
    synchronized List<EncodedRecord> before(Map<OwnedPartition, Long> offsets) {
        List<EncodedRecord> output = new ArrayList<>();
        offsets.forEach(
                (partition, offset) -> before(partition, offset).values().forEach(each -> output.addAll(each.records)));
        return output;
    }

    /** Discards the output of all input records below the given offsets, after they have been committed. */
    synchronized void committed(Map<OwnedPartition, Long> offsets) {
        offsets.forEach((partition, offset) -> {
            Collection<Collector> done = before(partition, offset).values();
            done.forEach(each -> each.committed.complete(null));
            done.clear();
        });
    }

    private SortedMap<Long, Collector> before(OwnedPartition partition, long offset) {
        return written.getOrDefault(partition.name(), new TreeMap<>()).headMap(offset);
    }

    @Override
    public synchronized int held(TopicPartition partition) {
        SortedMap<Long, Collector> records = written.get(partition);
        return records == null ? 0 : records.size();
    }

    @Override
    public synchronized void ended(TopicPartition partition) {
        SortedMap<Long, Collector> discarded = written.remove(partition);
        if (discarded != null) {
            discarded.values().forEach(Collector::discard);
        }
    }

    /** Discards what is still uncommitted when the subscription has stopped. */
    synchronized void discardAll() {
        List.copyOf(written.keySet()).forEach(this::ended);
    }

    /** Collects the output of one input record. */
    private final class Collector {
        private final List<EncodedRecord> records = new ArrayList<>();
        private final CompletableFuture<Void> committed = new CompletableFuture<>();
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

        synchronized Collector end() {
            ended = true;
            return this;
        }

        void discard() {
            committed.cancel(false);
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
            observers.send(record, observed -> {
                collector.add(observed, as);
                return collector.committed;
            });
        }

        @Override
        public <C, D> Output<C, D> as(Serde<C> keys, Serde<D> values) {
            return new TypedOutput<>(collector, as.as(keys, values));
        }
    }
}
