package io.raftlog.client;

import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/** Settings of a new producer. Confined to one thread. */
public interface ProducerBuilder<K, V> {
    /** The size at which a batch is full. Default: 64 KiB. A larger record gets a batch of its own. */
    ProducerBuilder<K, V> batchBytes(int bytes);

    /**
     * Sets how long a batch waits for more records if no batch of its partition is in flight. Default: zero. While a
     * batch is in flight, the next batch collects records until the acknowledgement arrives, for at most 5 ms.
     */
    ProducerBuilder<K, V> linger(Duration linger);

    /** How batches are compressed. Default: not at all. */
    ProducerBuilder<K, V> compression(CompressionCodec codec);

    /** How many bytes may be buffered or in flight before {@code send} blocks. Default: 32 MiB. */
    ProducerBuilder<K, V> bufferBytes(long bytes);

    /**
     * How long sending a record is retried before its future fails. Default: 2 minutes. A record that may already have
     * been written is retried for at most 9 minutes after it was first sent, because partitions may expire an idle
     * producer after 10 minutes.
     */
    ProducerBuilder<K, V> deliveryTimeout(Duration timeout);

    /** How long {@code send} may block for buffer space or the first lookup of a topic. Default: 1 minute. */
    ProducerBuilder<K, V> maxBlock(Duration duration);

    /** Sets how keys are mapped to partitions. The default is compatible with Kafka's default partitioner. */
    ProducerBuilder<K, V> partitioner(Partitioner partitioner);

    Producer<K, V> build();
}
