package io.raftlog.verify.nodelog;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Groups the lines of one file into records. A record begins with a line that has a timestamp and a level. In console
 * output, which has no such lines, every line begins a record unless it is part of a stack trace.
 *
 * <p>Only the current record is held in memory. A long record is cut to its first lines and its "Caused by" lines.
 * Confined to one thread.
 */
public final class LogRecords {
    static final String CAUSE = "Caused by: ";

    private static final int MAX_LINES = 60;
    private static final int MAX_CAUSES = 40;
    private static final int MAX_LINE_LENGTH = 2_000;
    private static final Pattern HEAD =
            Pattern.compile("(\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z) +([A-Z]+) +\\[(.*?)] (\\S+): (.*)", Pattern.DOTALL);

    private final String file;
    private final Consumer<LogRecord> sink;
    private @Nullable LogRecord current;
    private final List<String> more = new ArrayList<>();

    /** @param sink called for each complete record */
    public LogRecords(String file, Consumer<LogRecord> sink) {
        this.file = file;
        this.sink = sink;
    }

    /** Adds the next line; {@code number} counts from 1. */
    public void add(long number, String line) {
        String kept = line.length() <= MAX_LINE_LENGTH ? line : line.substring(0, MAX_LINE_LENGTH);
        Optional<LogRecord> begun = head(number, kept);
        if (begun.isPresent()) {
            begin(begun.get());
        } else if (current == null || (current.time().isEmpty() && !isStackTraceLine(kept))) {
            begin(new LogRecord(file, number, Optional.empty(), "", "", kept, kept, List.of()));
        } else if (more.size() < MAX_LINES + (kept.startsWith(CAUSE) ? MAX_CAUSES : 0)) {
            more.add(kept);
        }
    }

    /** Passes the pending record to the sink. Must be called at the end of the file. */
    public void end() {
        if (current != null) {
            sink.accept(new LogRecord(
                    current.file(),
                    current.line(),
                    current.time(),
                    current.level(),
                    current.logger(),
                    current.message(),
                    current.firstLine(),
                    more));
        }
        current = null;
        more.clear();
    }

    private void begin(LogRecord next) {
        end();
        current = next;
    }

    private Optional<LogRecord> head(long number, String line) {
        Matcher head = HEAD.matcher(line);
        if (!head.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new LogRecord(
                    file,
                    number,
                    Optional.of(Instant.parse(head.group(1))),
                    head.group(2),
                    head.group(4),
                    head.group(5),
                    line,
                    List.of()));
        } catch (DateTimeException notATime) {
            return Optional.empty();
        }
    }

    private static boolean isStackTraceLine(String line) {
        return line.isEmpty() || Character.isWhitespace(line.charAt(0)) || line.startsWith(CAUSE);
    }
}
