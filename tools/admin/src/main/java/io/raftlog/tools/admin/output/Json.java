package io.raftlog.tools.admin.output;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperBuilder;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.raftlog.protocol.Names;
import java.io.IOException;
import java.io.Writer;
import java.util.List;

/**
 * Writes values as JSON and YAML: records by their component names, times as ISO-8601 in UTC, empty lists as {@code
 * []}, missing values as {@code null}, and fractions with at most three digits.
 *
 * <p>Thread-safe.
 */
public final class Json {
    private static final ObjectMapper MAPPER = configure(JsonMapper.builder()).build();

    /** Prints a space only after the colon, as in {@code "key": value}, and an empty list as {@code []}. */
    private static final DefaultPrettyPrinter INDENTED = new DefaultPrettyPrinter(Separators.createDefaultInstance()
            .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
            .withObjectEmptySeparator("")
            .withArrayEmptySeparator(""));

    private Json() {}

    /**
     * Parses a document.
     *
     * @throws IllegalArgumentException if the document is not valid JSON
     */
    public static JsonNode read(byte[] document) {
        try {
            return Reading.STRICT.readTree(document);
        } catch (IOException e) {
            String reason = e instanceof JsonProcessingException parse ? parse.getOriginalMessage() : e.getMessage();
            throw new IllegalArgumentException("is not JSON: " + reason, e);
        }
    }

    /**
     * Parses a document that {@link #indented} wrote.
     *
     * @throws IllegalArgumentException if the document is not valid JSON for the type
     */
    public static <T> T read(byte[] document, Class<T> type) {
        try {
            return MAPPER.readValue(document, type);
        } catch (IOException e) {
            throw new IllegalArgumentException("is not a " + type.getSimpleName() + ": " + e.getMessage(), e);
        }
    }

    /** Formats a value as JSON on one line. */
    public static String line(Object value) {
        return Names.escapedJson(write(MAPPER, value));
    }

    /** Writes a {@link #line} and a line feed piece by piece. Escapes can make the line six times as large as the value. */
    public static void writeLine(Object value, Writer out) throws IOException {
        MAPPER.writeValue(
                new Writer() {
                    @Override
                    public void write(char[] chars, int offset, int length) throws IOException {
                        out.write(Names.escapedJson(new String(chars, offset, length)));
                    }

                    @Override
                    public void flush() {}

                    @Override
                    public void close() {}
                },
                value);
        out.write('\n');
    }

    /** Formats a value as indented JSON. */
    public static String indented(Object value) {
        try {
            return Names.escapedJson(MAPPER.writer(INDENTED).writeValueAsString(value));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value.getClass() + " as JSON", e);
        }
    }

    /** Adds a field to the value, or to each element of a list. */
    static JsonNode with(Object value, String field, String text) {
        JsonNode tree = MAPPER.valueToTree(value);
        for (JsonNode each : tree.isArray() ? tree : List.of(tree)) {
            ((ObjectNode) each).put(field, text);
        }
        return tree;
    }

    public static String yaml(Object value) {
        // The YAML mapper is created on demand, because it is rarely needed and costs start-up time.
        YAMLMapper.Builder yaml = configure(YAMLMapper.builder())
                .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS);
        return write(yaml.build(), value).stripTrailing();
    }

    /**
     * Formats one document of a YAML stream, starting with {@code ---}. Strings are quoted, so that a parser cannot
     * mistake them for numbers or booleans.
     */
    static String yamlDocument(Object value) {
        return write(YamlDocuments.MAPPER, value).stripTrailing();
    }

    /**
     * Lazily holds a strict JSON reader. It rejects duplicate fields and trailing text, which would otherwise be
     * dropped silently. String length is unlimited, because a string can hold a whole record.
     */
    private static final class Reading {
        static final ObjectReader STRICT = new ObjectMapper(JsonFactory.builder()
                        .streamReadConstraints(StreamReadConstraints.builder()
                                .maxStringLength(Integer.MAX_VALUE)
                                .build())
                        .build())
                .reader()
                .with(
                        DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY,
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }

    /** Lazily holds the mapper for YAML streams, which is reused for all documents of a stream. */
    private static final class YamlDocuments {
        static final ObjectMapper MAPPER = configure(YAMLMapper.builder())
                .disable(YAMLGenerator.Feature.SPLIT_LINES)
                .build();
    }

    private static String write(ObjectMapper mapper, Object value) {
        try {
            return mapper.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + value.getClass(), e);
        }
    }

    private static <M extends ObjectMapper, B extends MapperBuilder<M, B>> B configure(B builder) {
        return builder.addModule(new JavaTimeModule())
                .addModule(new SimpleModule()
                        .addSerializer(Double.class, new ThreeDigits())
                        .addSerializer(double.class, new ThreeDigits()))
                .addModule(new Jdk8Module())
                .addModule(new SdkJsonModule())
                .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    /** Rounds to three decimal places, because measured values are not more precise. */
    private static final class ThreeDigits extends StdSerializer<Double> {
        private static final long serialVersionUID = 1L;

        ThreeDigits() {
            super(Double.class);
        }

        @Override
        public void serialize(Double value, JsonGenerator out, SerializerProvider provider) throws IOException {
            out.writeNumber(Math.round(value * 1e3) / 1e3);
        }
    }
}
