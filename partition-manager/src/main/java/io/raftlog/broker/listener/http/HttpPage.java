package io.raftlog.broker.listener.http;

/**
 * The status and body of an HTTP response.
 *
 * <p>Immutable.
 */
public record HttpPage(int status, String contentType, String body) {
    /** A response with one line of text. */
    public static HttpPage text(int status, String line) {
        return new HttpPage(status, "text/plain; charset=utf-8", line + "\n");
    }

    /** The response to a health check. Probes read only the HTTP status code; {@code line} is for humans. */
    public static HttpPage health(boolean healthy, String line) {
        return text(healthy ? 200 : 503, line);
    }
}
