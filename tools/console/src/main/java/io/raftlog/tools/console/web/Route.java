package io.raftlog.tools.console.web;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A method and a path, with the access that they need.
 *
 * <p>Immutable.
 *
 * @param pattern such as {@code /topics/{topic}}; a variable matches one segment. Paths below {@code /api/} take Basic
 *     authentication, and report errors as JSON
 */
public record Route(String method, String pattern, Access access, Handler handler) {
    /** Handles a request. It is called on many threads, and may block. What it throws becomes an error page. */
    public interface Handler {
        Response handle(Request request) throws Exception;
    }

    /** A route that changes nothing, and shows no record. */
    public static Route get(String pattern, Handler handler) {
        return get(pattern, Access.STATUS, handler);
    }

    /** A route that changes nothing. */
    public static Route get(String pattern, Access access, Handler handler) {
        return new Route("GET", pattern, access, handler);
    }

    /** A route that changes something, or plans a change. */
    public static Route post(String pattern, Handler handler) {
        return new Route("POST", pattern, Access.CHANGE, handler);
    }

    /** Returns the values of the variables; empty if the decoded path does not match. */
    Optional<Map<String, String>> match(List<String> segments) {
        String[] expected = pattern.substring(1).split("/", -1);
        if (expected.length != segments.size()) {
            return Optional.empty();
        }
        Map<String, String> variables = new HashMap<>();
        for (int i = 0; i < expected.length; i++) {
            if (expected[i].startsWith("{")) {
                variables.put(expected[i].substring(1, expected[i].length() - 1), segments.get(i));
            } else if (!expected[i].equals(segments.get(i))) {
                return Optional.empty();
            }
        }
        return Optional.of(variables);
    }
}
