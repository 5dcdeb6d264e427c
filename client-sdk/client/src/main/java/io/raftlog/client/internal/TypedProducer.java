package io.raftlog.client.internal;

import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.internal.producer.EncodedRecord;
import io.raftlog.client.internal.producer.RecordSender;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Looks up topics, and passes encoded records to the {@link RecordSender}. */
final class TypedProducer<K, V> implements Producer<K, V> {
    private final ClusterRouter router;
    private final Observers observers;
    private final RecordSender sender;
    private final RecordEncoder<K, V> encoder;
    private final Duration maxBlock;
    private final Runnable whenClosed;
    private final Map<String, CompletableFuture<CachedTopic>> lookups = new ConcurrentHashMap<>();

    TypedProducer(
            ClusterRouter router,
            Observers observers,
            RecordSender sender,
            RecordEncoder<K, V> encoder,
            Duration maxBlock,
            Runnable whenClosed) {
        this.router = router;
        this.observers = observers;
        this.sender = sender;
        this.encoder = encoder;
        this.maxBlock = maxBlock;
        this.whenClosed = whenClosed;
    }

    @Override
    public CompletableFuture<RecordMetadata> send(ProducerRecord<K, V> record) {
        return observers.send(record, this::lookUpAndSend);
    }

    private CompletableFuture<RecordMetadata> lookUpAndSend(ProducerRecord<K, V> record) {
        long deadline = System.nanoTime() + maxBlock.toNanos();
        try {
            CachedTopic topic = topic(record.topic(), deadline);
            return sendOrFail(record, topic, Math.max(0, deadline - System.nanoTime()));
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(Failures.exception(e.failure(), e));
        }
    }

    @Override
    public Optional<CompletableFuture<RecordMetadata>> trySend(ProducerRecord<K, V> record) {
        Optional<CachedTopic> topic = router.metadata().known(record.topic());
        if (topic.isPresent()) {
            CompletableFuture<RecordMetadata> future =
                    observers.send(record, observed -> sendOrFail(observed, topic.get(), 0));
            return isBufferFull(future) ? Optional.empty() : Optional.of(future);
        }
        // The topic lookup runs in the background. A later call of trySend finds the topic cached, or reports the
        // lookup's error.
        CompletableFuture<CachedTopic> lookup =
                lookups.computeIfAbsent(record.topic(), name -> router.topicFor(Operation.WRITE, name));
        if (!lookup.isDone()) {
            return Optional.empty();
        }
        lookups.remove(record.topic(), lookup);
        return Optional.of(observers.send(record, observed -> sendAfter(lookup, observed)));
    }

    private CompletableFuture<RecordMetadata> sendAfter(
            CompletableFuture<CachedTopic> finishedLookup, ProducerRecord<K, V> record) {
        return finishedLookup
                .handle((found, thrown) -> thrown == null
                        ? sendOrFail(record, found, 0)
                        : CompletableFuture.<RecordMetadata>failedFuture(
                                Failures.exception(CallFailedException.failureOf(thrown), thrown)))
                .join();
    }

    private CompletableFuture<RecordMetadata> sendOrFail(
            ProducerRecord<K, V> record, CachedTopic topic, long maxWaitNanos) {
        try {
            EncodedRecord encoded = encoder.encode(record, topic);
            PendingRecord pending =
                    new PendingRecord(new TopicPartition(topic.name(), encoded.partition()), encoded.timestampMs());
            sender.append(encoded, pending, maxWaitNanos).ifPresent(pending::failed);
            return pending;
        } catch (CallFailedException e) {
            return CompletableFuture.failedFuture(Failures.exception(e.failure(), e));
        }
    }

    private CachedTopic topic(String name, long deadlineNanos) {
        Optional<CachedTopic> known = router.metadata().known(name);
        if (known.isPresent()) {
            return known.get();
        }
        CompletableFuture<CachedTopic> lookup = router.topicFor(Operation.WRITE, name);
        if (sender.inCallback() && !lookup.isDone()) {
            throw new CallFailedException(Failure.of(
                    ErrorCode.NOT_SENT,
                    "topic \"" + name + "\" is not cached yet, and a callback cannot block for the lookup",
                    "send to it from another thread first"));
        }
        try {
            return lookup.get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new CallFailedException(CallFailedException.failureOf(e));
        } catch (TimeoutException e) {
            throw new CallFailedException(
                    Failure.of(ErrorCode.NOT_SENT, "topic \"" + name + "\" was not looked up within " + maxBlock));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CallFailedException(
                    Failure.of(ErrorCode.NOT_SENT, "interrupted while topic \"" + name + "\" was looked up"));
        }
    }

    private static boolean isBufferFull(CompletableFuture<?> future) {
        if (!future.isCompletedExceptionally()) {
            return false;
        }
        Throwable thrown = future.handle((value, cause) -> cause).getNow(null);
        return thrown instanceof RaftlogException e && e.code() == ErrorCode.BUFFER_FULL;
    }

    @Override
    public void flush() {
        sender.flush();
    }

    @Override
    public void close() {
        sender.close();
        whenClosed.run();
    }
}
