package io.raftlog.protocol;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Validates names and ids by Kafka's rules, and writes them where they could be taken for syntax. A topic name may contain only ASCII letters,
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
    private static final Pattern CONTROL =
            Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\u061c\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069]");

    /** A line feed that neither ends the text nor begins a line of a stack trace. */
    private static final Pattern CONTINUATION = Pattern.compile("\n(?!\t|Caused by: |\\z)");

    /** It leaves room for a suffix in the 255 bytes of a file name. A leading dot would hide the file. */
    private static final Pattern FILE_NAME = Pattern.compile("[\\w@][\\w.@-]{0,199}");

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
                : name.substring(0, name.offsetByCodePoints(0, name.codePointCount(0, MAX_PRINTED_LENGTH))) + "… ("
                        + name.length() + " characters)";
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

    /**
     * Like {@link #escaped}, for a log event or a stack trace. It keeps tabs and line feeds, and indents what follows a
     * line feed, so that no part of the text passes for the next event.
     */
    public static String escapedLines(String text) {
        return CONTROL.matcher(CONTINUATION.matcher(text).replaceAll("\n    "))
                .replaceAll(found -> "\t\n".contains(found.group())
                        ? found.group()
                        : Matcher.quoteReplacement(escaped(found.group().charAt(0))));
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

    /**
     * Quotes the text as a single shell word, for a command that the user may copy and run. A command of {@code raftlog}
     * needs {@link ShellCommand}, which also handles a leading hyphen.
     *
     * <p>No quote and no backslash stands for itself between the quotes, because shells disagree on them there. So a shell
     * without {@code $'..'}, such as dash, gets a wrong word for control characters, but runs nothing.
     */
    public static String shellWord(String text) {
        if (SHELL_WORD.matcher(text).matches()) {
            return text;
        }
        if (!CONTROL.matcher(text).find()) {
            return "'" + text.replaceAll("['\\\\]", "'\\\\$0'") + "'";
        }
        // A shell ends the word at NUL, and the rest may be the name of something else. raftlog refuses U+FFFD.
        String word = text.replace('\0', '\uFFFD').replace("\\", "\\x5c").replace("'", "\\x27");
        return "$'" + CONTROL.matcher(word).replaceAll(found -> Matcher.quoteReplacement(shellEscape(found.group())))
                + "'";
    }

    /** Unlike the escape of a code point, that of a byte means the same in every locale and every version of bash. */
    private static String shellEscape(String control) {
        byte[] bytes = control.getBytes(StandardCharsets.UTF_8);
        return bytes.length == 1
                ? escaped(control)
                : HexFormat.of().withPrefix("\\x").formatHex(bytes);
    }

    /**
     * Returns the stem of a file name, of at most 200 ASCII characters. An ordinary name is its own stem. Any other gets a
     * plus sign and a hash, so that no two names share a file.
     */
    public static String fileName(String name) {
        if (FILE_NAME.matcher(name).matches()) {
            return name;
        }
        String readable =
                name.substring(0, Math.min(name.length(), MAX_PRINTED_LENGTH)).replaceAll("^[.-]|[^\\w.@-]", "_");
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return readable + "+" + HexFormat.of().formatHex(hash, 0, 16);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** Escapes a value of a properties file. The result is one line of ASCII, so it can be read in any encoding. */
    public static String propertyValue(String text) {
        var escaped = new StringBuilder(text.startsWith(" ") ? "\\" : "");
        text.chars()
                .forEach(each -> escaped.append(
                        switch (each) {
                            case '\\' -> "\\\\";
                            case '\n' -> "\\n";
                            default -> each < ' ' || each > '~' ? "\\u%04x".formatted(each) : Character.toString(each);
                        }));
        return escaped.toString();
    }
}
