package io.raftlog.client.internal;

import io.raftlog.client.ClientObserver;
import io.raftlog.client.ClientObserver.Completion;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Header;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RecordHandler;
import io.raftlog.model.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the observers of a client, and keeps their exceptions away from the records.
 *
 * <p>Thread-safe.
 */
final class Observers {
    private static final Logger LOG = LoggerFactory.getLogger(Observers.class);

    private final List<ClientObserver> observers;
    private final AtomicBoolean warned = new AtomicBoolean();

    Observers(List<ClientObserver> observers) {
        this.observers = observers;
    }

    /** Passes the record with the observers' headers to {@code send}, and reports the outcome to them. */
    <K, V, R> CompletableFuture<R> send(
            ProducerRecord<K, V> record, Function<ProducerRecord<K, V>, CompletableFuture<R>> send) {
        if (observers.isEmpty()) {
            return send.apply(record);
        }
        List<Header> headers = new ArrayList<>(record.headers());
        Completion completion = begin(observer -> observer.onSend(record.topic(), headers));
        try {
            CompletableFuture<R> outcome = send.apply(record.withHeaders(headers));
            outcome.whenComplete((result, failure) -> completion.complete(failure));
            return outcome;
        } catch (Throwable e) {
            completion.complete(e);
            throw e;
        }
    }

    void received(String group, TopicPartition partition, int records, long lag) {
        observers.forEach(observer -> guarded(() -> observer.onReceive(group, partition, records, lag)));
    }

    void accepted(String queue, ConsumerRecord<?, ?> record) {
        observers.forEach(observer -> guarded(() -> observer.onAccepted(queue, record)));
    }

    /** Returns a handler that reports each call of {@code handler}. */
    <K, V> RecordHandler<K, V> around(String group, RecordHandler<K, V> handler) {
        if (observers.isEmpty()) {
            return handler;
        }
        return record -> {
            Completion completion = begin(observer -> observer.onProcess(group, record));
            try {
                handler.handle(record);
            } catch (Throwable e) {
                completion.complete(e);
                throw e;
            }
            completion.complete(null);
        };
    }

    private Completion begin(Function<ClientObserver, Completion> operation) {
        // The completions run in reverse order, so that thread-local scopes nest.
        List<Completion> begun = new ArrayList<>(observers.size());
        observers.forEach(observer -> guarded(() -> begun.add(0, operation.apply(observer))));
        return failure -> begun.forEach(completion -> guarded(() -> completion.complete(failure)));
    }

    private void guarded(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            if (warned.compareAndSet(false, true)) {
                LOG.warn("an observer failed; further failures are logged at DEBUG", e);
            } else {
                LOG.debug("an observer failed", e);
            }
        }
    }
}
