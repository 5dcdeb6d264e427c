package io.raftlog.tools.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Encodes names in links, and decodes links. A name may be any text. */
public final class Links {
    /** Precedes a segment that a browser would remove from the path, even if it is percent-encoded. */
    private static final String ESCAPE = "~";

    /** A plan has one for each partition. */
    private static final int MAX_PARAMETERS = 5_000;

    private Links() {}

    /** Returns a path such as {@code /groups/a%2Fb}. */
    public static String to(Object... segments) {
        return Stream.of(segments)
                .map(String::valueOf)
                .map(name -> (name.matches("\\.{0,2}") ? ESCAPE : "") + encode(name))
                .collect(Collectors.joining("/", "/", ""));
    }

    /** Appends a query parameter to a link, unless the value is empty. */
    public static String with(String link, String name, Object value) {
        String text = String.valueOf(value);
        return text.isEmpty() ? link : link + (link.contains("?") ? "&" : "?") + encode(name) + "=" + encode(text);
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    /** The inverse of {@link #to}. Throws {@link IllegalArgumentException} for a malformed escape. */
    static List<String> segments(String rawPath) {
        return Stream.of(rawPath.substring(1).split("/", -1))
                .map(raw -> raw.matches("~\\.{0,2}") ? raw.substring(1) : raw)
                .map(raw -> URLDecoder.decode(raw.replace("+", "%2B"), UTF_8))
                .toList();
    }

    /** Parses a query or a form. Throws {@link IllegalArgumentException} if it is malformed or has too many parameters. */
    static Map<String, List<String>> parameters(String encoded) {
        Map<String, List<String>> parameters = new LinkedHashMap<>();
        String[] pairs = encoded.split("&", MAX_PARAMETERS + 1);
        if (pairs.length > MAX_PARAMETERS) {
            throw new IllegalArgumentException("the request has more than " + MAX_PARAMETERS + " parameters");
        }
        for (String pair : pairs) {
            if (!pair.isEmpty()) {
                String[] parts = pair.split("=", 2);
                parameters
                        .computeIfAbsent(URLDecoder.decode(parts[0], UTF_8), name -> new ArrayList<>())
                        .add(parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
            }
        }
        return parameters;
    }
}
