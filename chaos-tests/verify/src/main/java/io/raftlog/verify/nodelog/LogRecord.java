package io.raftlog.verify.nodelog;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One record of a node's log: its first line and any continuation lines, such as a stack trace.
 *
 * <p>Immutable.
 *
 * @param file the file's name in the node's log directory
 * @param line the line number of the record's first line, starting at 1
 * @param time the timestamp. For console output, the time, the level and the logger are empty
 * @param logger the logger's name, abbreviated as in the log
 * @param more the following lines: the rest of the message, or a stack trace
 */
public record LogRecord(
        String file,
        long line,
        Optional<Instant> time,
        String level,
        String logger,
        String message,
        String firstLine,
        List<String> more) {
    public LogRecord {
        more = List.copyOf(more);
    }

    /**
     * Whether this record is from the logger {@code fullName}. The record may abbreviate each package name to its first
     * letter.
     */
    boolean isFrom(String fullName) {
        String[] actual = logger.split("\\.", -1);
        String[] expected = fullName.split("\\.", -1);
        if (actual.length != expected.length) {
            return false;
        }
        for (int i = 0; i < actual.length; i++) {
            boolean abbreviated = i < actual.length - 1 && actual[i].length() == 1 && expected[i].startsWith(actual[i]);
            if (!abbreviated && !actual[i].equals(expected[i])) {
                return false;
            }
        }
        return true;
    }

    /** The first line of the exception; empty if there is none. */
    String thrown() {
        return more.isEmpty() ? "" : more.get(0);
    }

    /** The root cause; the exception itself if it has no cause. */
    String root() {
        String root = thrown();
        for (String each : more) {
            if (each.startsWith(LogRecords.CAUSE)) {
                root = each;
            }
        }
        return root;
    }

    /** The record as text, without the parts that were dropped from a long record. */
    String text() {
        return firstLine + "\n" + String.join("\n", more);
    }
}
