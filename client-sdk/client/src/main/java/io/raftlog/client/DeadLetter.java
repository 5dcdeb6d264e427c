package io.raftlog.client;

import io.raftlog.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * The record that is written to a dead letter topic: key, value, timestamp and headers of the failed record, followed
 * by headers that say where it came from and why it failed.
 */
public final class DeadLetter {
    public static final String TOPIC = "raftlog.dead-letter.topic";
    public static final String PARTITION = "raftlog.dead-letter.partition";
    public static final String OFFSET = "raftlog.dead-letter.offset";
    public static final String GROUP = "raftlog.dead-letter.group";
    public static final String ATTEMPTS = "raftlog.dead-letter.attempts";
    /** The class and message of the handler's last exception. */
    public static final String REASON = "raftlog.dead-letter.reason";

    private static final int LONGEST_REASON = 1_000;

    private DeadLetter() {}

    static ProducerRecord<byte[], byte[]> of(
            String deadLetterTopic, String groupId, ConsumerRecord<?, ?> record, int attempts, Throwable reason) {
        List<Header> headers = new ArrayList<>(record.headers());
        headers.add(Header.of(TOPIC, record.topic()));
        headers.add(Header.of(PARTITION, Integer.toString(record.partition())));
        headers.add(Header.of(OFFSET, Long.toString(record.offset())));
        headers.add(Header.of(GROUP, groupId));
        headers.add(Header.of(ATTEMPTS, Integer.toString(attempts)));
        String text = reason.toString();
        headers.add(Header.of(REASON, text.substring(0, Math.min(LONGEST_REASON, text.length()))));
        return ProducerRecord.of(deadLetterTopic, record.keyBytes(), record.valueBytes())
                .withTimestamp(Math.max(RecordBatch.NO_TIMESTAMP, record.timestamp()))
                .withHeaders(headers);
    }
}
