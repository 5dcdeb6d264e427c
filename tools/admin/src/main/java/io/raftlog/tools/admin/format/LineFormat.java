package io.raftlog.tools.admin.format;

import io.raftlog.client.Header;
import io.raftlog.client.ProducerRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses input lines according to a format, as in {@code produce -f '%k %v\n'}. Supports {@code %k}, {@code %v}
 * ({@code %s}), {@code %p} and {@code %d}; each field extends to the next literal of the format.
 *
 * <p>Immutable.
 */
public final class LineFormat {
    /**
     * The fields of a parsed line. A field is null if the format has no verb for it.
     *
     * @param headers the headers that the line specifies
     */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared or modified.
    public record Parts(
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable Integer partition,
            @Nullable Long timestamp,
            List<RecordView.HeaderView> headers) {
        public Parts(
                byte @Nullable [] key, byte @Nullable [] value, @Nullable Integer partition, @Nullable Long timestamp) {
            this(key, value, partition, timestamp, List.of());
        }

        /** @throws IllegalArgumentException if the partition is negative, or the timestamp is before 1970 */
        public ProducerRecord<byte[], byte[]> toRecord(String topic) {
            return new ProducerRecord<>(
                    topic,
                    partition,
                    timestamp,
                    key,
                    value,
                    headers.stream()
                            .map(header -> Header.of(header.key(), header.value()))
                            .toList());
        }
    }

    private final List<FormatScanner.Token> tokens;
    private final String format;

    private LineFormat(String format, List<FormatScanner.Token> tokens) {
        this.format = format;
        this.tokens = tokens;
    }

    /**
     * Parses a format.
     *
     * @throws IllegalArgumentException if a verb (a placeholder such as {@code %k}) is not supported for input, or two
     *     verbs have no literal text between them
     */
    public static LineFormat parse(String format) {
        String line = format.endsWith("\\n") ? format.substring(0, format.length() - 2) : format;
        List<FormatScanner.Token> tokens = FormatScanner.scan(line);
        boolean afterVerb = false;
        for (FormatScanner.Token token : tokens) {
            boolean verb = token.verb() != 0;
            if (verb && afterVerb) {
                throw new IllegalArgumentException("two verbs follow each other in \"" + format
                        + "\": put text between them, to show where the first one ends");
            }
            if (verb && "kvspd".indexOf(token.verb()) < 0) {
                throw new IllegalArgumentException(
                        "%" + token.verb() + " cannot be read; a format for produce has %k, %v, %p and %d");
            }
            if (verb && "kvs".indexOf(token.verb()) >= 0) {
                TextEncoding.parse(token.modifier());
            }
            afterVerb = verb;
        }
        return new LineFormat(format, tokens);
    }

    /**
     * Parses a line.
     *
     * @throws IllegalArgumentException if the line does not match the format
     */
    public Parts read(byte[] line) {
        byte @Nullable [] key = null;
        byte @Nullable [] value = null;
        @Nullable Integer partition = null;
        @Nullable Long timestamp = null;
        int position = 0;
        for (int i = 0; i < tokens.size(); i++) {
            FormatScanner.Token token = tokens.get(i);
            if (token.verb() == 0) {
                if (indexOf(line, token.text(), position) != position) {
                    throw mismatch();
                }
                position += token.text().length;
                continue;
            }
            int end = i + 1 < tokens.size() ? indexOf(line, tokens.get(i + 1).text(), position) : line.length;
            if (end < 0) {
                throw mismatch();
            }
            byte[] part = Arrays.copyOfRange(line, position, end);
            position = end;
            switch (token.verb()) {
                case 'k' -> key = TextEncoding.parse(token.modifier()).decode(part);
                case 'p' -> partition = Math.toIntExact(number(part));
                case 'd' -> timestamp = number(part);
                default -> value = TextEncoding.parse(token.modifier()).decode(part);
            }
        }
        if (position != line.length) {
            throw mismatch();
        }
        return new Parts(key, value, partition, timestamp);
    }

    private IllegalArgumentException mismatch() {
        return new IllegalArgumentException("does not fit the format \"" + format + "\"");
    }

    private static long number(byte[] digits) {
        return Long.parseLong(new String(digits, StandardCharsets.US_ASCII));
    }

    /** The first index of {@code pattern} at or after {@code from}; -1 if there is none. */
    static int indexOf(byte[] line, byte[] pattern, int from) {
        for (int i = from; i <= line.length - pattern.length; i++) {
            if (Arrays.equals(line, i, i + pattern.length, pattern, 0, pattern.length)) {
                return i;
            }
        }
        return -1;
    }
}
