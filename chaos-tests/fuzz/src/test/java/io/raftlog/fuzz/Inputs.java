package io.raftlog.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.stream.Collectors;

/**
 * The structure of inputs. An input is a sequence of messages. Messages are delimited by a separator instead of a
 * length prefix, so that a line of the corpus is easy to shorten.
 */
final class Inputs {
    private static final String SEPARATOR = "_NEXT_";
    static final int MAX_MESSAGES = 8;

    /** A message whose first line names its receiver, such as a method or a file. */
    record Named(String name, String body) {
        static Named of(byte[] message) {
            String[] parts = text(message).split("\n", 2);
            return new Named(parts[0], parts.length > 1 ? parts[1] : "");
        }

        /** Returns the receiver. A mutated name selects some other receiver, so that no input is wasted. */
        <T> T in(NavigableMap<String, T> receivers) {
            var found = receivers.ceilingEntry(name);
            return (found == null ? receivers.firstEntry() : found).getValue();
        }

        byte[] bytes() {
            return Inputs.bytes(body);
        }
    }

    private Inputs() {}

    static List<byte[]> messages(byte[] input) {
        return Arrays.stream(text(input).split(SEPARATOR, MAX_MESSAGES))
                .map(Inputs::bytes)
                .toList();
    }

    static byte[] of(List<byte[]> messages) {
        return bytes(messages.stream().map(Inputs::text).collect(Collectors.joining(SEPARATOR)));
    }

    static byte[] named(String name, byte[] body) {
        return bytes(name + "\n" + text(body));
    }

    /** Reads the corpus of a surface: one percent-encoded input per line, and comments that begin with {@code #}. */
    static List<byte[]> corpus(Surface surface) throws IOException {
        try (InputStream in = Inputs.class.getResourceAsStream(surface.label() + ".txt")) {
            return (in == null ? "" : text(in.readAllBytes()))
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> bytes(URLDecoder.decode(line, ISO_8859_1)))
                    .toList();
        }
    }

    /** Returns the input as a line of a corpus. */
    static String encode(byte[] input) {
        return URLEncoder.encode(text(input), ISO_8859_1);
    }

    /** Maps each byte to one character. */
    static String text(byte[] bytes) {
        return new String(bytes, ISO_8859_1);
    }

    static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }
}
