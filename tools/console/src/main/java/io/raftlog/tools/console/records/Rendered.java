package io.raftlog.tools.console.records;

import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.Json;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * A key, a value or a header's value, prepared for display as JSON, text or hex, whichever fits. JSON is split into
 * tokens and never converted, so numbers keep their digits. Characters that reorder text are shown as escapes.
 *
 * <p>Immutable.
 *
 * @param size the number of bytes, including those that are cut off
 */
public record Rendered(Kind kind, List<Token> tokens, int size, boolean isCut) {
    public static final int MAX_BYTES = 64 << 10;

    /** Deeper levels are not indented further, or 64 KiB of brackets would become 64 MB of spaces. */
    private static final int MAX_INDENT = 16;

    private static final int HEX_LINE_BYTES = 16;
    private static final int HEX_CHARS_PER_BYTE = 3;
    private static final HexFormat HEX = HexFormat.ofDelimiter(" ");
    private static final Pattern BINARY = Pattern.compile("[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1a\\x1c-\\x1f]");
    private static final Pattern NOT_LAYOUT = Pattern.compile("[^\\t\\r\\n]+");

    /** A token of valid JSON. The last string has no closing quote if it is cut off. */
    private static final Pattern JSON_TOKEN = Pattern.compile(
            "(?<string>\"(?:[^\"\\\\]++|\\\\.)*+\"?)(?<colon>\\s*+:)?|(?<literal>[\\w.+-]++)|\\{\\s*+}|\\[\\s*+]|\\S");

    /** Field names are not cached, because a record may have any number of them. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(Json.MAX_RECORD_DEPTH)
                    .build())
            .build();

    public enum Kind {
        /** A missing key, or the value of a tombstone. */
        NULL,
        EMPTY,
        JSON,
        TEXT,
        BINARY
    }

    /** @param style {@code name}, {@code string} or {@code literal} in JSON; empty for all else */
    public record Token(String text, String style) {}

    /** The first {@link #MAX_BYTES}, on as many lines as they need. */
    public static Rendered full(byte @Nullable [] bytes) {
        return of(bytes, MAX_BYTES, true);
    }

    /** The first {@code maxBytes}, without added line breaks. Hex shows fewer bytes, so that it is no longer than text. */
    public static Rendered compact(byte @Nullable [] bytes, int maxBytes) {
        return of(bytes, maxBytes, false);
    }

    private static Rendered of(byte @Nullable [] bytes, int maxBytes, boolean multiline) {
        if (bytes == null || bytes.length == 0) {
            return new Rendered(bytes == null ? Kind.NULL : Kind.EMPTY, List.of(), 0, false);
        }
        int shown = Math.min(bytes.length, maxBytes);
        boolean isCut = shown < bytes.length;
        CharBuffer text = CharBuffer.allocate(shown);
        // A cut may split a character. The decoder then leaves it out.
        boolean isUtf8 = !StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes, 0, shown), text, !isCut)
                .isError();
        text.flip();
        if (!isUtf8 || BINARY.matcher(text).find()) {
            int hexBytes = Math.min(shown, maxBytes / HEX_CHARS_PER_BYTE);
            return multiline
                    ? plain(Kind.BINARY, hexDump(bytes, shown), bytes, isCut)
                    : plain(Kind.BINARY, HEX.formatHex(bytes, 0, hexBytes), bytes, hexBytes < bytes.length);
        } else if (isJson(bytes)) {
            return new Rendered(Kind.JSON, jsonTokens(text, multiline), bytes.length, isCut);
        }
        String escaped = multiline
                ? NOT_LAYOUT.matcher(text).replaceAll(run -> Matcher.quoteReplacement(Names.escaped(run.group())))
                : Names.escaped(text.toString());
        return plain(Kind.TEXT, escaped, bytes, isCut);
    }

    private static Rendered plain(Kind kind, String text, byte[] bytes, boolean isCut) {
        return new Rendered(kind, List.of(new Token(text, "")), bytes.length, isCut);
    }

    /** Whether the bytes are one object or array. A bare number or string reads as well as text. */
    private static boolean isJson(byte[] bytes) {
        try (JsonParser parser = JSON.createParser(
                ObjectReadContext.empty(),
                new InputStreamReader(new ByteArrayInputStream(bytes), StandardCharsets.UTF_8))) {
            return parser.nextToken() != null
                    && parser.currentToken().isStructStart()
                    && parser.skipChildren().nextToken() == null;
        } catch (JacksonException e) {
            return false;
        }
    }

    private static List<Token> jsonTokens(CharSequence json, boolean multiline) {
        List<Token> tokens = new ArrayList<>();
        int depth = 0;
        for (Matcher found = JSON_TOKEN.matcher(json); found.find(); ) {
            String text = found.group();
            if (found.group("colon") != null) {
                tokens.add(new Token(Names.escapedJson(found.group("string")), "name"));
                tokens.add(new Token(": ", ""));
            } else if (found.group("string") != null) {
                tokens.add(new Token(Names.escapedJson(text), "string"));
            } else if (found.group("literal") != null) {
                tokens.add(new Token(text, "literal"));
            } else {
                String laidOut = switch (text) {
                    case "{", "[" -> text + lineBreak(++depth, multiline);
                    case "}", "]" -> lineBreak(--depth, multiline) + text;
                    case "," -> text + (multiline ? lineBreak(depth, true) : " ");
                    default -> text.replaceAll("\\s", "");
                };
                tokens.add(new Token(laidOut, ""));
            }
        }
        return tokens;
    }

    private static String lineBreak(int depth, boolean multiline) {
        return multiline ? "\n" + "  ".repeat(Math.min(depth, MAX_INDENT)) : "";
    }

    private static String hexDump(byte[] bytes, int length) {
        StringBuilder dump = new StringBuilder();
        for (int start = 0; start < length; start += HEX_LINE_BYTES) {
            int end = Math.min(length, start + HEX_LINE_BYTES);
            dump.append("%04x  %-47s  ".formatted(start, HEX.formatHex(bytes, start, end)));
            for (int i = start; i < end; i++) {
                dump.append(bytes[i] >= ' ' && bytes[i] <= '~' ? (char) bytes[i] : '.');
            }
            dump.append('\n');
        }
        return dump.toString();
    }
}
