package io.raftlog.tools.admin.format;

import io.raftlog.client.ConsumerRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consumed record with its key, value and headers as raw bytes, for formatting.
 *
 * @param timestamp milliseconds since 1970
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are short-lived and never compared.
public record RecordView(
        String topic,
        int partition,
        long offset,
        int leaderEpoch,
        long timestamp,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<HeaderView> headers) {

    public static RecordView of(ConsumerRecord<?, ?> record) {
        return new RecordView(
                record.topic(),
                record.partition(),
                record.offset(),
                record.leaderEpoch(),
                record.timestamp(),
                record.keyBytes(),
                record.valueBytes(),
                record.headers().stream()
                        .map(header -> new HeaderView(header.key(), header.value()))
                        .toList());
    }

    @SuppressWarnings("ArrayRecordComponent") // Instances are short-lived and never compared.
    public record HeaderView(String key, byte @Nullable [] value) {}
}
