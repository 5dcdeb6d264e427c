package io.raftlog.tools.admin.records;

import io.raftlog.tools.admin.format.RecordFormat;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.Output;
import io.raftlog.tools.admin.output.OutputFormat;
import io.raftlog.tools.admin.output.Stdout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints consumed records, as text or as JSON or YAML. */
public interface RecordPrinter {
    void print(RecordView record, Stdout out) throws IOException;

    static RecordPrinter formatted(RecordFormat format) {
        return (record, out) -> format.write(record, out);
    }

    /** A printer for a machine-readable format. */
    static RecordPrinter objects(OutputFormat format) {
        return (record, out) -> new Output(out, format).printNext(Envelope.of(record));
    }

    /**
     * The JSON representation of a record.
     *
     * @param keyEncoding {@code utf8} or {@code base64}
     */
    record Envelope(
            String topic,
            int partition,
            long offset,
            int leaderEpoch,
            Instant timestamp,
            @Nullable String key,
            String keyEncoding,
            @Nullable String value,
            String valueEncoding,
            List<HeaderEnvelope> headers) {
        public static Envelope of(RecordView record) {
            Text key = Text.of(record.key());
            Text value = Text.of(record.value());
            return new Envelope(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    record.leaderEpoch(),
                    Instant.ofEpochMilli(record.timestamp()),
                    key.text(),
                    key.encoding(),
                    value.text(),
                    value.encoding(),
                    record.headers().stream().map(HeaderEnvelope::of).toList());
        }
    }

    /** A header of an {@link Envelope}. */
    record HeaderEnvelope(String key, @Nullable String value, String valueEncoding) {
        static HeaderEnvelope of(RecordView.HeaderView header) {
            Text value = Text.of(header.value());
            return new HeaderEnvelope(header.key(), value.text(), value.encoding());
        }
    }

    /** A lossless text encoding of bytes: UTF-8 if the bytes are valid UTF-8, and otherwise Base64. */
    record Text(@Nullable String text, String encoding) {
        static Text of(byte @Nullable [] bytes) {
            if (bytes == null) {
                return new Text(null, "utf8");
            }
            try {
                return new Text(
                        StandardCharsets.UTF_8
                                .newDecoder()
                                .decode(ByteBuffer.wrap(bytes))
                                .toString(),
                        "utf8");
            } catch (CharacterCodingException e) {
                return new Text(Base64.getEncoder().encodeToString(bytes), "base64");
            }
        }
    }
}
