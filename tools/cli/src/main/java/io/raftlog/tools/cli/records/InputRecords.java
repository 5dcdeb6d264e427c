package io.raftlog.tools.cli.records;

import io.raftlog.tools.cli.format.LineFormat;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.input.JsonField;
import io.raftlog.tools.input.Lines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns input lines into records, in the way that the options of {@code produce} select.
 *
 * <p>Confined to one thread.
 */
final class InputRecords {
    private static final int MAX_CHUNK_BYTES = 1 << 20;

    /** Parses one line. An invalid one throws {@link IllegalArgumentException} saying what is wrong with it. */
    interface Parser {
        LineFormat.Parts read(byte[] line);
    }

    /** @param line the line number, counted from 1 */
    record Input(long line, LineFormat.Parts parts) {}

    private final Lines lines;
    private final Parser parser;
    private @Nullable CommandFailure invalidLine;

    InputRecords(Lines lines, Parser parser) {
        this.lines = lines;
        this.parser = parser;
    }

    /**
     * Waits for a record and returns it with those that are available already; empty at the end of the input. An
     * invalid line throws only after all records before it were returned.
     */
    List<Input> next() throws IOException {
        List<Input> records = new ArrayList<>();
        int bytes = 0;
        while (invalidLine == null && bytes < MAX_CHUNK_BYTES && (records.isEmpty() || lines.hasBufferedLine())) {
            byte[] line = lines.next();
            if (line == null) {
                return records;
            }
            bytes += line.length;
            try {
                records.add(new Input(lines.number(), parser.read(line)));
            } catch (IllegalArgumentException | ArithmeticException e) {
                invalidLine = invalidLine(lines.number(), String.valueOf(e.getMessage()));
            }
        }
        if (records.isEmpty() && invalidLine != null) {
            throw invalidLine;
        }
        return records;
    }

    static CommandFailure invalidLine(long line, String reason) {
        return CommandFailure.usage(
                "line " + line + " " + reason, "the lines before it are sent; this one and what follows is not");
    }

    /** The whole line is the value. The key is the same for all records, or there is none. */
    static Parser wholeLine(@Nullable String key) {
        byte[] bytes = key == null ? null : key.getBytes(StandardCharsets.UTF_8);
        return line -> new LineFormat.Parts(bytes, line, null, null);
    }

    /**
     * Refuses the output of {@code consume -o jsonl}: a user who copies a topic wants the records themselves, not
     * values that contain their JSON.
     */
    static Parser refusingEnvelopes(Parser parser) {
        return line -> {
            if (RecordLine.is(line)) {
                throw new IllegalArgumentException(
                        "is a record as consume -o jsonl prints it: add --input-format jsonl to"
                                + " write that record, or --input-format lines to write the line as a value");
            }
            return parser.read(line);
        };
    }

    /** The whole line is the value; the key is one of its JSON fields. */
    static Parser keyField(JsonField field) {
        return line -> {
            byte[] key = field.of(line)
                    .orElseThrow(() -> new IllegalArgumentException("has no field \"" + field.name() + "\""));
            return new LineFormat.Parts(key, line, null, null);
        };
    }

    /** The key ends at the first separator, the value begins after it. */
    static Parser keySeparator(String separator) {
        LineFormat format = LineFormat.parse("%k" + separator.replace("%", "%%") + "%v");
        return line -> {
            try {
                return format.read(line);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("has no separator \"" + separator + "\"", e);
            }
        };
    }

    /** Turns an empty value into a tombstone, also if its line ends in CR LF. */
    static Parser emptyAsTombstone(Parser parser) {
        return line -> {
            LineFormat.Parts parts = parser.read(line);
            boolean onlyLineEnd = Arrays.equals(parts.value(), new byte[] {'\r'})
                    && line[line.length - 1] == '\r'
                    && isEmpty(parser.read(Arrays.copyOf(line, line.length - 1)));
            return isEmpty(parts) || onlyLineEnd
                    ? new LineFormat.Parts(parts.key(), null, parts.partition(), parts.timestamp(), parts.headers())
                    : parts;
        };
    }

    private static boolean isEmpty(LineFormat.Parts parts) {
        return Arrays.equals(parts.value(), new byte[0]);
    }
}
