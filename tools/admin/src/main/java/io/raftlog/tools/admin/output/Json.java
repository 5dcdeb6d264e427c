package io.raftlog.tools.admin.output;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.raftlog.protocol.Names;
import java.io.IOException;
import java.io.Writer;
import java.util.List;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.StdSerializer;
import tools.jackson.dataformat.yaml.YAMLFactory;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;
import tools.jackson.dataformat.yaml.util.StringQuotingChecker;

/**
 * Writes values as JSON and YAML: records by their component names, times as ISO-8601 in UTC, empty lists as {@code
 * []}, missing values as {@code null}, and fractions with at most three digits.
 *
 * <p>Thread-safe.
 */
public final class Json {
    /** The maximum nesting depth of JSON in a record. It is twice Jackson's default. */
    public static final int MAX_RECORD_DEPTH = 1_000;

    private static final ObjectMapper MAPPER = configure(JsonMapper.builder()).build();

    /** Prints a space only after the colon, as in {@code "key": value}, and an empty list as {@code []}. */
    private static final DefaultPrettyPrinter INDENTED = new DefaultPrettyPrinter(Separators.createDefaultInstance()
            .withObjectNameValueSpacing(Separators.Spacing.AFTER)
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
        } catch (JacksonException e) {
            throw new IllegalArgumentException("is not JSON: " + e.getOriginalMessage(), e);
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
        } catch (JacksonException e) {
            throw new IllegalArgumentException("is not a " + type.getSimpleName() + ": " + e.getMessage(), e);
        }
    }

    /** Formats a value as JSON on one line. */
    public static String line(Object value) {
        return Names.escapedJson(write(MAPPER, value));
    }

    /** Writes a {@link #line} and a line feed piece by piece. Escapes can make the line six times as large as the value. */
    public static void writeLine(Object value, Writer out) throws IOException {
        Writer escaping = new Writer() {
            @Override
            public void write(char[] chars, int offset, int length) throws IOException {
                out.write(Names.escapedJson(new String(chars, offset, length)));
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        try {
            MAPPER.writeValue(escaping, value);
        } catch (JacksonException e) {
            // Jackson wraps a failure of the writer, in a type that depends on when it happens.
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e;
        }
        out.write('\n');
    }

    /** Formats a value as indented JSON. */
    public static String indented(Object value) {
        try {
            return Names.escapedJson(MAPPER.writer().with(INDENTED).writeValueAsString(value));
        } catch (JacksonException e) {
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
        YAMLMapper.Builder yaml = configure(YAMLMapper.builder(YAMLFactory.builder()
                        .stringQuotingChecker(new QuotingForYaml11())
                        .build()))
                .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER)
                .enable(YAMLWriteFeature.MINIMIZE_QUOTES)
                .enable(YAMLWriteFeature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS);
        // All line feeds but the last belong to a string.
        String text = write(yaml.build(), value).replaceFirst("\n\\z", "");
        // Only a quoted string can have escapes.
        return Names.escapedJson(text).equals(text)
                ? text
                : yamlDocument(value).substring("---".length()).stripLeading();
    }

    /**
     * Formats one document of a YAML stream, starting with {@code ---}. Strings are quoted, so that a parser cannot
     * mistake them for numbers or booleans.
     */
    static String yamlDocument(Object value) {
        return Names.escapedJson(write(YamlDocuments.MAPPER, value).stripTrailing());
    }

    /**
     * Lazily holds a strict JSON reader. It rejects duplicate fields and trailing text, which would otherwise be
     * dropped silently. String length is unlimited, because a string can hold a whole record.
     */
    private static final class Reading {
        static final ObjectReader STRICT = new JsonMapper(JsonFactory.builder()
                        .streamReadConstraints(StreamReadConstraints.builder()
                                .maxStringLength(Integer.MAX_VALUE)
                                .build())
                        .build())
                .reader()
                .with(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY);
    }

    /** Lazily holds the mapper for YAML streams, which is reused for all documents of a stream. */
    private static final class YamlDocuments {
        static final ObjectMapper MAPPER = configure(YAMLMapper.builder(YAMLFactory.builder()
                        .stringQuotingChecker(new QuotingForYaml11())
                        .build()))
                .disable(YAMLWriteFeature.SPLIT_LINES)
                .build();
    }

    /** Also quotes what a parser of YAML 1.1 takes for a number, such as {@code 1_000} or {@code 0x1F}, or for a line break. */
    private static final class QuotingForYaml11 extends StringQuotingChecker.Default {
        private static final long serialVersionUID = 1L;
        private static final Pattern NOT_PLAIN = Pattern.compile(
                "^[+-]?(0[box][\\p{XDigit}_]+|[\\d.][\\d_]*+\\.?[\\d_]*+([eE][+-]?\\d+)?|\\.(?i:inf|nan))$|[\\x85\\u2028\\u2029]");

        @Override
        public boolean needToQuoteName(String name) {
            return super.needToQuoteName(name) || !Names.escaped(name).equals(name);
        }

        @Override
        public boolean needToQuoteValue(String value) {
            return super.needToQuoteValue(value) || NOT_PLAIN.matcher(value).find();
        }
    }

    private static String write(ObjectMapper mapper, Object value) {
        try {
            return mapper.writeValueAsString(value);
        } catch (JacksonException e) {
            throw new IllegalStateException("cannot write " + value.getClass(), e);
        }
    }

    private static <M extends ObjectMapper, B extends MapperBuilder<M, B>> B configure(B builder) {
        // Scripts and stored backups rely on Jackson 2's defaults, such as the order of fields and the names of enums.
        return builder.configureForJackson2()
                .addModule(new SimpleModule()
                        .addSerializer(Double.class, new ThreeDigits())
                        .addSerializer(double.class, new ThreeDigits()))
                .addModule(new SdkJsonModule())
                .changeDefaultVisibility(
                        visibility -> visibility.withIsGetterVisibility(JsonAutoDetect.Visibility.NONE))
                .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    }

    /** Rounds to three decimal places, because measured values are not more precise. */
    private static final class ThreeDigits extends StdSerializer<Double> {
        ThreeDigits() {
            super(Double.class);
        }

        @Override
        public void serialize(Double value, JsonGenerator out, SerializationContext context) {
            out.writeNumber(Math.round(value * 1e3) / 1e3);
        }
    }
}
