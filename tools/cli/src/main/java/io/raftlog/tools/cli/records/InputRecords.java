package io.raftlog.tools.cli.records;

import io.raftlog.tools.admin.format.LineFormat;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.records.RecordLine;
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

    /** Parses one line, and throws {@link IllegalArgumentException} with the reason if the line is invalid. */
    interface Parser {
        LineFormat.Parts read(byte[] line);
    }

    /**
     * A parsed input line.
     *
     * @param line the line number, counted from 1
     */
    record Input(long line, LineFormat.Parts parts) {}

    private final Lines lines;
    private final Parser parser;
    private @Nullable CommandFailure invalidLine;

    InputRecords(Lines lines, Parser parser) {
        this.lines = lines;
        this.parser = parser;
    }

    /**
     * Blocks for the next record, and returns it together with any further records that are already buffered. Returns
     * an empty list at the end of the input. The error for an invalid line is thrown only after all earlier records
     * have been returned.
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
                "line " + line + " " + reason, "all earlier lines were sent; this line and later ones were not");
    }

    /** Returns a parser that uses the whole line as the value, and {@code key}, which may be null, as the key. */
    static Parser wholeLine(@Nullable String key) {
        byte[] bytes = key == null ? null : key.getBytes(StandardCharsets.UTF_8);
        return line -> new LineFormat.Parts(bytes, line, null, null);
    }

    /**
     * Wraps a parser to reject lines that {@code consume -o jsonl} printed. A user who pipes such lines almost
     * certainly wants to copy the records, not to store their JSON as values.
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

    /** Returns a parser that uses the whole line as the value, and one of its JSON fields as the key. */
    static Parser keyField(JsonField field) {
        return line -> {
            byte[] key = field.of(line)
                    .orElseThrow(() -> new IllegalArgumentException("has no field \"" + field.name() + "\""));
            return new LineFormat.Parts(key, line, null, null);
        };
    }

    /** Returns a parser that splits each line into key and value at the first separator. */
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

    /**
     * Wraps a parser to turn empty values into tombstones. A value that is only the CR of a CR LF line ending counts as
     * empty.
     */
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
