package io.raftlog.broker.listener.http;

/**
 * A document, and the HTTP status that it is sent with.
 *
 * <p>Immutable.
 */
public record HttpAnswer(int status, String type, String body) {
    /** One line. */
    public static HttpAnswer text(int status, String line) {
        return new HttpAnswer(status, "text/plain; charset=utf-8", line + "\n");
    }

    /** For a health check: what asks looks at the status alone. */
    public static HttpAnswer health(boolean well, String line) {
        return text(well ? 200 : 503, line);
    }
}
