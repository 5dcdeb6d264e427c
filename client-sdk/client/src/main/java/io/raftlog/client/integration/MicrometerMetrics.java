package io.raftlog.client.integration;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.raftlog.client.ClientObserver;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Header;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Records a client's metrics, named {@code raftlog.client.*}. Needs {@code micrometer-core}. Clients with the same
 * registry share one instance, or have different tags.
 *
 * <p>Thread-safe.
 */
public final class MicrometerMetrics implements ClientObserver {
    private final MeterRegistry registry;
    private final Tags tags;
    private final LongAdder pending = new LongAdder();

    /** @param tags alternating keys and values, which are added to every meter */
    public MicrometerMetrics(MeterRegistry registry, String... tags) {
        this.registry = registry;
        this.tags = Tags.of(tags);
        Gauge.builder("raftlog.client.pending", pending::sum).tags(tags).register(registry);
    }

    @Override
    public Completion onSend(String topic, List<Header> headers) {
        Completion timer = time("raftlog.client.send", tags.and("topic", topic));
        pending.increment();
        return failure -> {
            pending.decrement();
            timer.complete(failure);
        };
    }

    @Override
    public void onReceive(String group, TopicPartition partition, int records, long lag) {
        Tags source = tags.and("group", group, "topic", partition.topic());
        registry.counter("raftlog.client.received", source).increment(records);
        registry.summary("raftlog.client.lag", source).record((double) lag);
    }

    @Override
    public Completion onProcess(String group, ConsumerRecord<?, ?> record) {
        return time("raftlog.client.process", tags.and("group", group, "topic", record.topic()));
    }

    private Completion time(String name, Tags operation) {
        Timer.Sample sample = Timer.start(registry);
        return failure -> sample.stop(registry.timer(name, operation.and("error", error(failure))));
    }

    private static String error(@Nullable Throwable failure) {
        if (failure instanceof RaftlogException known) {
            return known.code().name();
        }
        return failure == null ? "none" : failure.getClass().getSimpleName();
    }
}
