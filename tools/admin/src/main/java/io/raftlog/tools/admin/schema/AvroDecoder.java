package io.raftlog.tools.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import org.apache.avro.LogicalTypes;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * Converts Avro to plain JSON: a union is its value, bytes are Base64, and dates and timestamps are ISO 8601.
 *
 * <p>Avro's own readers build a whole datum first, and allocate whatever its lengths claim. This one streams, so the
 * limit on its output also limits its memory and its time.
 */
final class AvroDecoder implements JsonDecoder {
    /** The depth at which Protobuf's parser stops too. */
    private static final int MAX_DEPTH = 100;

    /** Printing a number takes more than linear time, so longer decimals stay bytes. */
    private static final int MAX_DECIMAL_BYTES = 64;

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamWriteConstraints(
                    StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            .build();

    private final Schema root;

    /** @param references the schemas that it refers to, each after its own references */
    AvroDecoder(String schema, Collection<String> references) {
        var parser = new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
        references.forEach(parser::parse);
        root = parser.parse(schema);
    }

    @Override
    public void decode(byte[] bytes, int offset, Writer out) throws IOException {
        BinaryDecoder in = DecoderFactory.get().binaryDecoder(bytes, offset, bytes.length - offset, null);
        JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), out);
        if (root.getType() == Schema.Type.BYTES) {
            // Serializers write this one schema without a length.
            json.writeBinary(read(in, bytes.length - offset));
        } else {
            value(root, in, json);
        }
        json.close();
        if (!in.isEnd()) {
            throw new IOException("bytes follow the datum");
        }
    }

    private static void value(Schema schema, BinaryDecoder in, JsonGenerator json) throws IOException {
        switch (schema.getType()) {
            case RECORD -> {
                json.writeStartObject();
                for (Schema.Field field : schema.getFields()) {
                    json.writeName(field.name());
                    value(field.schema(), in, json);
                }
                json.writeEndObject();
            }
            case ARRAY -> array(schema.getElementType(), in, json);
            case MAP -> map(schema.getValueType(), in, json);
            case UNION -> value(schema.getTypes().get(in.readIndex()), in, json);
            case ENUM -> json.writeString(schema.getEnumSymbols().get(in.readEnum()));
            case STRING -> json.writeString(string(in));
            case BYTES -> bytes(schema, read(in, in.readLong()), json);
            case FIXED -> bytes(schema, read(in, schema.getFixedSize()), json);
            case INT, LONG -> integer(schema, in.readLong(), json);
            case FLOAT -> json.writeNumber(in.readFloat());
            case DOUBLE -> json.writeNumber(in.readDouble());
            case BOOLEAN -> json.writeBoolean(in.readBoolean());
            case NULL -> json.writeNull();
        }
    }

    private static void array(Schema elements, BinaryDecoder in, JsonGenerator json) throws IOException {
        json.writeStartArray();
        for (long block = in.readArrayStart(); block > 0; block = in.arrayNext()) {
            for (long i = 0; i < block; i++) {
                value(elements, in, json);
            }
        }
        json.writeEndArray();
    }

    private static void map(Schema values, BinaryDecoder in, JsonGenerator json) throws IOException {
        json.writeStartObject();
        for (long block = in.readMapStart(); block > 0; block = in.mapNext()) {
            for (long i = 0; i < block; i++) {
                json.writeName(string(in));
                value(values, in, json);
            }
        }
        json.writeEndObject();
    }

    private static void integer(Schema schema, long value, JsonGenerator json) {
        switch (schema.getLogicalType() == null ? "" : schema.getLogicalType().getName()) {
            case "date" -> json.writeString(LocalDate.ofEpochDay(value).toString());
            case "timestamp-millis" ->
                json.writeString(Instant.ofEpochMilli(value).toString());
            case "timestamp-micros" ->
                json.writeString(Instant.EPOCH.plus(value, ChronoUnit.MICROS).toString());
            case "timestamp-nanos" ->
                json.writeString(Instant.EPOCH.plusNanos(value).toString());
            default -> json.writeNumber(value);
        }
    }

    private static void bytes(Schema schema, byte[] bytes, JsonGenerator json) {
        if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal && bytes.length <= MAX_DECIMAL_BYTES) {
            json.writeNumber(new BigDecimal(new BigInteger(bytes), decimal.getScale()));
        } else {
            json.writeBinary(bytes);
        }
    }

    private static String string(BinaryDecoder in) throws IOException {
        return new String(read(in, in.readLong()), UTF_8);
    }

    private static byte[] read(BinaryDecoder in, long length) throws IOException {
        if (length < 0 || length > in.inputStream().available()) {
            throw new EOFException("a length of " + length + " exceeds the payload");
        }
        byte[] bytes = new byte[(int) length];
        in.readFixed(bytes);
        return bytes;
    }
}
