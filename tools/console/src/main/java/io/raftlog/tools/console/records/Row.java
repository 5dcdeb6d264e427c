package io.raftlog.tools.console.records;

import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.search.Hit;
import io.raftlog.tools.admin.search.OffsetRange;
import io.raftlog.tools.console.web.Links;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * A hit as a row of the table. It keeps only the beginning of the key and of the value.
 *
 * <p>Immutable.
 *
 * @param skipped why the offsets are not shown; empty for a record
 */
public record Row(
        String link, OffsetRange offsets, String time, Rendered key, Rendered value, int headers, String skipped) {
    static final int KEY_BYTES = 80;
    static final int VALUE_BYTES = 300;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    static Row of(String topic, Hit hit) {
        OffsetRange offsets = hit.offsets();
        String link = link(topic, offsets.partition(), offsets.from());
        String time = time(hit.timestamp());
        if (hit instanceof Hit.Skipped skipped) {
            return new Row(link, offsets, time, Rendered.full(null), Rendered.full(null), 0, skipped.reason());
        }
        RecordView record = ((Hit.Match) hit).decoded().record();
        return new Row(
                link,
                offsets,
                time,
                Rendered.compact(record.key(), KEY_BYTES),
                Rendered.compact(record.value(), VALUE_BYTES),
                record.headers().size(),
                "");
    }

    static String link(String topic, int partition, long offset) {
        return Links.to("topics", topic, "records", partition, offset);
    }

    static String time(long timestamp) {
        return timestamp == RecordBatch.NO_TIMESTAMP ? "none" : TIME.format(Instant.ofEpochMilli(timestamp));
    }
}
