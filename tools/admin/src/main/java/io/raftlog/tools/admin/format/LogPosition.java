package io.raftlog.tools.admin.format;

import io.raftlog.tools.admin.Units;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;

/**
 * A position in a partition, as in {@code --from} and {@code --to}: {@code start}, {@code end}, an offset, {@code -N}
 * (N records before the end), {@code @TIME} or {@code @-DURATION}.
 *
 * <p>Immutable.
 */
public sealed interface LogPosition {
    String SYNTAX = "start, end, an offset, -N (N before the end), @TIME (2026-01-31, 2026-01-31T10:00:00Z or"
            + " milliseconds since 1970) or @-1h";

    /** The log start offset. */
    record Start() implements LogPosition {}

    /** The current end offset. */
    record End() implements LogPosition {}

    record Offset(long offset) implements LogPosition {}

    /**
     * The position that lies the given number of records before the end, or the log start offset if the partition has
     * fewer records.
     */
    record BeforeEnd(long records) implements LogPosition {}

    /** The first record with this timestamp or a later one. */
    record Time(Instant time) implements LogPosition {}

    /** Parses {@link #SYNTAX}. {@code @-1h} is relative to {@code now}. */
    static LogPosition parse(String text, Instant now) {
        if (text.equals("start") || text.equals("earliest")) {
            return new Start();
        }
        if (text.equals("end") || text.equals("latest")) {
            return new End();
        }
        try {
            if (text.startsWith("@")) {
                // A timestamp is a long of milliseconds, so a time beyond that range is refused here.
                return new Time(
                        Instant.ofEpochMilli(time(text.substring(1), now).toEpochMilli()));
            }
            long number = Long.parseLong(text);
            return text.startsWith("-") ? new BeforeEnd(Math.negateExact(number)) : new Offset(number);
        } catch (DateTimeParseException | IllegalArgumentException | ArithmeticException e) {
            throw new IllegalArgumentException("\"" + text + "\" is not a position: " + SYNTAX, e);
        }
    }

    private static Instant time(String text, Instant now) {
        if (text.startsWith("-")) {
            return now.minus(Units.parseDuration(text.substring(1)));
        }
        if (!text.isEmpty() && text.chars().allMatch(Character::isDigit)) {
            return Instant.ofEpochMilli(Long.parseLong(text));
        }
        if (!text.contains("T")) {
            return LocalDate.parse(text).atStartOfDay(ZoneOffset.UTC).toInstant();
        }
        try {
            return OffsetDateTime.parse(text).toInstant();
        } catch (DateTimeParseException e) {
            return LocalDateTime.parse(text).toInstant(ZoneOffset.UTC);
        }
    }
}
