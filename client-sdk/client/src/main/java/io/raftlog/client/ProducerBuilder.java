package io.raftlog.client;

import io.raftlog.record.CompressionCodec;
import java.time.Duration;

/** Settings of a new producer. Confined to one thread. */
public interface ProducerBuilder<K, V> {
    /** The size at which a batch is full. Default: 64 KiB. A larger record gets a batch of its own. */
    ProducerBuilder<K, V> batchBytes(int bytes);

    /**
     * How long a record waits for others to share its batch, if no batch of its partition is in flight. Default: no
     * wait. While a batch is in flight, records are collected until it is acknowledged, for at most 5 ms.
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

    /** How keys are mapped to partitions. Default: the same partitions as Kafka's clients choose. */
    ProducerBuilder<K, V> partitioner(Partitioner partitioner);

    Producer<K, V> build();
}
