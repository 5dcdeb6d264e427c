package io.raftlog.tools.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.Decoded.Outcome;
import java.io.IOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts keys and values in Confluent's wire format to JSON. That format is a zero byte, a schema id of four bytes,
 * and the payload in Avro, Protobuf or JSON. All other bytes stay as they are.
 *
 * <p>Thread-safe.
 */
public final class RecordDecoder {
    /** Decodes nothing. */
    public static final RecordDecoder NONE = new RecordDecoder(null, 0);

    /** The environment variable with {@code USER:PASSWORD} for the registry. */
    public static final String USER_INFO_VARIABLE = "RAFTLOG_SCHEMA_REGISTRY_USER_INFO";

    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    /** A parsed message can take a hundred times the bytes of its payload, and a console shares the heap of its node. */
    private static final int HEAP_BYTES_PER_PAYLOAD_BYTE = 2_048;

    private static final int MAX_JSON_FACTOR = 8;

    private final @Nullable SchemaRegistry registry;
    private final long maxBytes;

    @SuppressWarnings("ArrayRecordComponent") // Instances are short-lived and never compared.
    private record Part(byte @Nullable [] bytes, Outcome outcome, String problem) {}

    RecordDecoder(@Nullable SchemaRegistry registry, long maxBytes) {
        this.registry = registry;
        this.maxBytes = maxBytes;
    }

    /**
     * Returns a decoder for a registry, which is not called yet.
     *
     * @param url empty for none
     * @throws CommandFailure if the URL is invalid
     */
    public static RecordDecoder of(String url, Optional<String> userInfo) {
        if (url.isEmpty()) {
            return NONE;
        }
        if (!NodeConfig.Console.REGISTRY_URL.matcher(url).matches()) {
            throw CommandFailure.usage(
                    "the registry's URL must be like http://HOST:PORT/PATH",
                    "a login goes into the environment:  " + USER_INFO_VARIABLE + "=USER:PASSWORD");
        }
        return new RecordDecoder(
                new SchemaRegistry(url, userInfo, InstantSource.system()),
                Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_PAYLOAD_BYTE);
    }

    /** The registry's URL; empty if there is none. */
    public String url() {
        return registry == null ? "" : registry.url();
    }

    /** Never throws. Blocks while a schema is fetched. */
    public Decoded decode(RecordView record) {
        Part key = decode(record.key());
        Part value = decode(record.value());
        Part reported = key.outcome() == Outcome.UNAVAILABLE ? key : value;
        return new Decoded(
                new RecordView(
                        record.topic(),
                        record.partition(),
                        record.offset(),
                        record.leaderEpoch(),
                        record.timestamp(),
                        key.bytes(),
                        value.bytes(),
                        record.headers()),
                reported.outcome(),
                reported.problem());
    }

    private Part decode(byte @Nullable [] bytes) {
        if (registry == null || bytes == null || schemaId(bytes) <= 0) {
            return new Part(bytes, Outcome.PLAIN, "");
        }
        SchemaRegistry.Lookup schema = registry.lookUp(schemaId(bytes));
        if (schema.decoder() == null) {
            return new Part(bytes, schema.outcome(), schema.problem());
        }
        if (bytes.length > maxBytes) {
            return new Part(
                    bytes, Outcome.INVALID, "it has more than " + Units.bytes(maxBytes) + ", the limit for this heap");
        }
        try {
            var json = new BoundedWriter();
            schema.decoder().decode(bytes, HEADER_BYTES, json);
            return new Part(json.text.toString().getBytes(UTF_8), Outcome.DECODED, "");
        } catch (IOException | RuntimeException e) {
            return new Part(
                    bytes,
                    Outcome.INVALID,
                    "it cannot be read with schema " + schemaId(bytes) + ": " + Decoded.reason(e));
        }
    }

    private static int schemaId(byte[] bytes) {
        return bytes.length >= HEADER_BYTES && bytes[0] == 0
                ? ByteBuffer.wrap(bytes).getInt(1)
                : 0;
    }

    /** A few bytes of Avro can stand for billions of nulls. */
    private final class BoundedWriter extends Writer {
        private final StringBuilder text = new StringBuilder();

        @Override
        public void write(char[] chars, int offset, int length) throws IOException {
            if (length > MAX_JSON_FACTOR * maxBytes - text.length()) {
                throw new IOException("its JSON has more than " + Units.bytes(MAX_JSON_FACTOR * maxBytes));
            }
            text.append(chars, offset, length);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
