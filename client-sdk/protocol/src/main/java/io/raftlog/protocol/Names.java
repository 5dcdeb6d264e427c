package io.raftlog.protocol;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Validates names and ids by Kafka's rules, and escapes them for display. A topic name may contain only ASCII letters,
 * digits, dots, underscores and hyphens. The id of a group, a member, a client or a transactional producer is any text
 * that Kafka's protocol can carry.
 */
public final class Names {
    public static final int MAX_LENGTH = 249;
    /** The regular expression that every name must match. "." and ".." match it, but are not allowed. */
    public static final String RULE = "[a-zA-Z0-9._-]{1," + MAX_LENGTH + "}";

    /** The maximum length of a string in Kafka's protocol, in UTF-8 bytes. */
    public static final int MAX_ID_BYTES = Short.MAX_VALUE;

    /**
     * Characters that move the cursor, start a new line or a terminal escape sequence, or reverse the text direction.
     */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\u202a-\\u202e\\u2066-\\u2069]");

    private static final Pattern SHELL_WORD = Pattern.compile("[\\w.:/@%+,-]+");
    private static final Pattern PATTERN = Pattern.compile(RULE);
    private static final int MAX_PRINTED_LENGTH = 80;

    private Names() {}

    public static boolean isName(String name) {
        return PATTERN.matcher(name).matches() && !name.equals(".") && !name.equals("..");
    }

    /**
     * Returns a refusal if the name is invalid, or empty if it is valid.
     *
     * @param what the kind of name, as in "topic name"
     */
    public static Optional<Refusal> check(String what, String name) {
        return isName(name)
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.INVALID_NAME,
                        what + " \"" + printable(name) + "\" must match " + RULE + " and be neither . nor ..",
                        "use letters, digits, dot, underscore and hyphen"));
    }

    /**
     * Returns a refusal if the id is too long for Kafka's protocol, or empty otherwise.
     *
     * @param what the kind of id, as in "group id"
     */
    public static Optional<Refusal> checkId(String what, String id) {
        return id.getBytes(StandardCharsets.UTF_8).length <= MAX_ID_BYTES
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.INVALID_NAME,
                        what + " \"" + printable(id) + "\" has more than " + MAX_ID_BYTES + " bytes",
                        "use a shorter one"));
    }

    /** Truncates the text and escapes its control characters, for use in a message. */
    public static String printable(String name) {
        String shown = name.length() <= MAX_PRINTED_LENGTH
                ? name
                : name.substring(0, MAX_PRINTED_LENGTH) + "… (" + name.length() + " characters)";
        return escaped(shown);
    }

    /**
     * Escapes control characters with the backslash syntax of a shell's {@code $'..'} strings, so that the text prints
     * on one line of a terminal.
     */
    public static String escaped(String text) {
        return CONTROL.matcher(text)
                .replaceAll(
                        found -> Matcher.quoteReplacement(escaped(found.group().charAt(0))));
    }

    /** Escapes the control characters that are legal in a JSON string but that a terminal may interpret. */
    public static String escapedJson(String json) {
        for (int i = 0; i < json.length(); i++) {
            if (json.charAt(i) > '~') {
                return CONTROL.matcher(json).replaceAll(found -> {
                    char control = found.group().charAt(0);
                    return control > '~' ? "\\\\u%04x".formatted((int) control) : found.group();
                });
            }
        }
        return json;
    }

    private static String escaped(char control) {
        return switch (control) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> control < 0x80 ? "\\x%02x".formatted((int) control) : "\\u%04x".formatted((int) control);
        };
    }

    /** Quotes the text as a single shell word, for a command that the user may copy and run. */
    public static String shellWord(String text) {
        if (SHELL_WORD.matcher(text).matches()) {
            return text;
        }
        return CONTROL.matcher(text).find()
                ? "$'" + escaped(text.replace("\\", "\\\\").replace("'", "\\'")) + "'"
                : "'" + text.replace("'", "'\\''") + "'";
    }
}
