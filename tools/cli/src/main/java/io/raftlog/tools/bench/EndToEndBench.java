package io.raftlog.tools.bench;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.Pacer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Produces at a fixed rate while consuming, and measures the latency from a record's scheduled send time until the
 * consumer receives it.
 *
 * <p>Confined to one thread. The producer runs on an additional thread.
 */
public final class EndToEndBench {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final long IDLE_TIMEOUT_SECONDS = 60;

    private final RaftlogClient client;
    private final Topic topic;
    private final Load load;
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

    public EndToEndBench(RaftlogClient client, Topic topic, Load load) {
        this.client = client;
        this.topic = topic;
        this.load = load;
    }

    /**
     * The result of the benchmark.
     *
     * @param latencyMs the latency from a record's scheduled send time until the consumer receives it
     * @param latencies the full latency distribution
     */
    public record Result(
            long records,
            double seconds,
            double recordsPerSecond,
            Latency latencyMs,
            @JsonIgnore Histogram latencies) {}

    public Result run(LongConsumer progress) throws InterruptedException, ExecutionException, TimeoutException {
        List<TopicPartition> partitions = topic.partitions().stream()
                .map(partition -> new TopicPartition(topic.name(), partition.partition()))
                .toList();
        ExecutorService writer = Executors.newSingleThreadExecutor();
        try (Consumer<byte[], byte[]> consumer =
                        client.consumer(Serdes.bytes(), Serdes.bytes()).build();
                Producer<byte[], byte[]> producer = ProduceBench.producer(client, load)) {
            consumer.assign(partitions);
            consumer.seekToEnd(partitions);
            partitions.forEach(consumer::position);
            // The run id distinguishes the records of this run from those of other producers.
            long runId = System.nanoTime() ^ load.seed();
            long startNanos = System.nanoTime();
            Future<?> writing = writer.submit(() -> write(producer, runId, startNanos));
            Histogram latencies = read(consumer, runId, writing, progress);
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            return new Result(
                    load.records(),
                    seconds,
                    (load.records() + load.warmUp()) / seconds,
                    Latency.of(latencies),
                    latencies);
        } finally {
            writer.shutdownNow();
        }
    }

    private void write(Producer<byte[], byte[]> producer, long runId, long startNanos) {
        BenchPayload payload = new BenchPayload(load.seed(), load.size(), load.keys());
        Pacer pacer = Pacer.ofRate(load.rate(), startNanos);
        for (long i = 0; i < load.warmUp() + load.records(); i++) {
            long due = pacer.awaitTurn(i);
            // The send time and the arrival time are both taken in this process, so their nanoTime values are
            // comparable.
            producer.send(ProducerRecord.of(load.topic(), payload.key(i), payload.markedValue(i, runId, due)))
                    .whenComplete((metadata, failure) -> firstFailure.compareAndSet(null, failure));
        }
        producer.flush();
    }

    private Histogram read(Consumer<byte[], byte[]> consumer, long runId, Future<?> writing, LongConsumer progress)
            throws InterruptedException, ExecutionException, TimeoutException {
        Histogram latencies = Latency.newHistogram();
        long seen = 0;
        long lastSeen = System.nanoTime();
        while (seen < load.warmUp() + load.records()) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
                byte[] value = record.valueBytes();
                if (value == null || value.length < Load.MIN_SIZE) {
                    continue;
                }
                ByteBuffer marked = ByteBuffer.wrap(value);
                if (marked.getLong() == runId) {
                    seen++;
                    lastSeen = System.nanoTime();
                    if (seen > load.warmUp()) {
                        latencies.recordValue(Math.max(0, lastSeen - marked.getLong()));
                    }
                }
            }
            progress.accept(seen);
            if (writing.isDone()) {
                writing.get();
            }
            Throwable failure = firstFailure.get();
            if (failure != null) {
                throw new ExecutionException(failure);
            }
            if (System.nanoTime() - lastSeen > TimeUnit.SECONDS.toNanos(IDLE_TIMEOUT_SECONDS)) {
                throw new TimeoutException(
                        "nothing was read for " + IDLE_TIMEOUT_SECONDS + " s; " + seen + " records were read before");
            }
        }
        return latencies;
    }
}
