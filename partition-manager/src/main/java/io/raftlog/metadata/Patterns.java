package io.raftlog.metadata;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the regular expressions that callers send. RE2/J matches in linear time, but it expands counted repetitions
 * without a limit: {@code ((a{1000}){1000}){1000}} becomes a billion instructions. Every pattern must pass
 * {@link #check} before raftlog or Kafka's coordinator library compiles it.
 */
public final class Patterns {
    static final int MAX_LENGTH = 4_096;

    /**
     * The limit on the instructions of a compiled pattern. It also bounds the steps that a match takes for each
     * character of its input.
     */
    static final int MAX_PROGRAM_SIZE = 5_000;

    /**
     * The limit on the total size of patterns that are matched together. It fits two patterns of the maximum size, so
     * that a consumer group can switch from one pattern to another, one member at a time.
     */
    private static final int MAX_TOTAL_SIZE = 2 * MAX_PROGRAM_SIZE;

    /**
     * The maximum nesting depth of a pattern. RE2/J compiles recursively, so deeper nesting could overflow the stack.
     */
    private static final int MAX_NESTING = 100;

    /** The maximum number of instructions that an operator or a group adds to a compiled pattern. */
    private static final int OPERATOR_SIZE = 3;

    private static final String ESCAPE = "\\\\(?:[pPx]\\{[\\w^]*+}|.)";

    /**
     * One token of RE2's syntax. The last alternative matches any character. An unclosed character class consumes the
     * rest of the text, so that the rest is not scanned again for each opening bracket.
     */
    private static final java.util.regex.Pattern TOKEN = java.util.regex.Pattern.compile(
            "\\\\Q(?<quoted>.*?)(?:\\\\E|\\z)"
                    + "|(?<flags>\\(\\?[imsU-]*+\\))"
                    + "|\\{(?<min>\\d++)(?:,(?<max>\\d++)?)?}"
                    + "|(?<set>\\[\\^?+]?+(?:\\[:\\^?[a-z]++:]|" + ESCAPE + "|[^]])*+]?)"
                    + "|" + ESCAPE + "|.",
            java.util.regex.Pattern.DOTALL);

    /**
     * Detects the flag for case-insensitive matching. With that flag, RE2/J loops forever when it folds the case of
     * some characters that are newer than its Unicode tables.
     */
    private static final java.util.regex.Pattern IGNORES_CASE = java.util.regex.Pattern.compile("\\(\\?[msU-]*+i");

    private Patterns() {}

    /** @throws PatternSyntaxException if the pattern is invalid, or fails {@link #check} */
    public static Pattern compile(String pattern) {
        check(pattern);
        return Pattern.compile(pattern);
    }

    /**
     * Checks the cost of a pattern without compiling it. An invalid pattern may pass.
     *
     * @throws PatternSyntaxException if the pattern is too expensive; its description says why
     */
    public static void check(String pattern) {
        if (pattern.length() > MAX_LENGTH) {
            throw new PatternSyntaxException("it has more than " + MAX_LENGTH + " characters; use a shorter pattern");
        }
        if (IGNORES_CASE.matcher(pattern).find()
                && (pattern.contains("\\x{") || pattern.chars().anyMatch(c -> c > Byte.MAX_VALUE))) {
            throw new PatternSyntaxException("a pattern that ignores case must be ASCII; remove the flag i");
        }
        if (programSize(pattern) > MAX_PROGRAM_SIZE) {
            throw new PatternSyntaxException("it would compile to more than " + MAX_PROGRAM_SIZE
                    + " instructions; use * or + instead of large counts such as {1000}");
        }
    }

    /**
     * Checks the cost of patterns that are compiled and matched together. Each must have passed {@link #check}.
     *
     * @throws PatternSyntaxException if they are too expensive; its description says why
     */
    public static void checkTotal(Stream<String> patterns) {
        // A pattern costs the larger of its length and its program size, because a long pattern takes time to parse
        // even if it has few instructions.
        if (patterns.mapToLong(one -> Math.max(one.length(), programSize(one))).sum() > MAX_TOTAL_SIZE) {
            throw new PatternSyntaxException("together they would compile to more than " + MAX_TOTAL_SIZE
                    + " instructions; use fewer or simpler patterns");
        }
    }

    /** Returns an upper bound for {@link Pattern#programSize}. Counting stops once the size exceeds the limit. */
    static long programSize(String pattern) {
        Deque<Long> groupStarts = new ArrayDeque<>();
        long size = 2 * OPERATOR_SIZE;
        // The size of the expression that a repetition would apply to.
        long operand = 0;
        Matcher token = TOKEN.matcher(pattern);
        while (size <= MAX_PROGRAM_SIZE && token.find()) {
            String text = token.group();
            long added;
            if (token.group("min") != null) {
                added = (operand + 1) * Math.max(count(token.group("min")), count(token.group("max")))
                        - operand
                        + text.length();
                operand += added;
            } else if (token.group("quoted") != null || token.group("flags") != null) {
                // Flags and an empty quoted literal cannot be repeated. A repetition that follows them applies to the
                // preceding expression.
                added = token.group("quoted") == null
                        ? 0
                        : token.group("quoted").length();
                operand = added == 0 ? operand : 1;
            } else if (text.equals("(")) {
                groupStarts.push(size);
                added = OPERATOR_SIZE;
                operand = 0;
            } else if (text.equals(")") && !groupStarts.isEmpty()) {
                added = 0;
                operand = size - groupStarts.pop();
            } else if ("*+?|".contains(text)) {
                added = text.equals("?") ? 1 : 2;
                operand += added;
            } else {
                added = 1;
                operand = 1;
            }
            size += added;
            if (groupStarts.size() > MAX_NESTING) {
                throw new PatternSyntaxException("it nests more than " + MAX_NESTING + " groups; use fewer");
            } else if (token.group("set") != null && text.contains("-[:")) {
                // In "-[:", the bracket may end a range or begin a named class, so this scanner cannot tell where the
                // character class ends.
                throw new PatternSyntaxException("-[: is ambiguous in a character class; put the hyphen last");
            }
        }
        return size;
    }

    private static long count(@Nullable String digits) {
        return digits == null ? 1 : Math.max(1, digits.length() > 4 ? MAX_PROGRAM_SIZE : Long.parseLong(digits));
    }
}
