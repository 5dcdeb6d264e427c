package io.raftlog.tools.console.web;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of a {@link Route}.
 *
 * <p>Immutable.
 */
public sealed interface Response {
    /** A page. Its template has one parameter, the view. */
    static Page page(String title, String template, Object view, String command) {
        return new Page(title, template, view, command, Duration.ZERO, List.of());
    }

    /** A template inside the layout. */
    record Page(String title, String template, Object view, String command, Duration refresh, List<Link> parents)
            implements Response {
        /** Reloads the elements that have an id and {@code hx-swap-oob="morph"}, while the page is visible. */
        public Page every(Duration interval) {
            return new Page(title, template, view, command, interval, parents);
        }

        /** Adds a breadcrumb. */
        public Page under(String text, String href) {
            List<Link> links = new ArrayList<>(parents);
            links.add(new Link(text, href));
            return new Page(title, template, view, command, refresh, List.copyOf(links));
        }
    }

    record Link(String text, String href) {}

    /** A template without the layout, for htmx. */
    record Fragment(String template, Object view) implements Response {}

    /**
     * Ends a change, and sends the browser to a page.
     *
     * @param message what was done, which that page shows once; may be empty
     */
    record Redirect(String location, String message) implements Response {}

    /**
     * Content that is written while it is sent, with the status 200.
     *
     * @param release runs once the content is sent, or sending it has failed
     */
    record Streamed(String contentType, Map<String, String> headers, Body body, Runnable release) implements Response {
        public interface Body {
            void writeTo(OutputStream out) throws IOException;
        }

        public Streamed(String contentType, Map<String, String> headers, Body body) {
            this(contentType, headers, body, () -> {});
        }
    }

    /** Any other content. The array is not copied. */
    @SuppressWarnings("ArrayRecordComponent")
    record Content(int status, String contentType, byte[] body, Map<String, String> headers) implements Response {
        public Content(int status, String contentType, byte[] body) {
            this(status, contentType, body, Map.of());
        }

        public Content with(String header, String value) {
            Map<String, String> all = new HashMap<>(headers);
            all.put(header, value);
            return new Content(status, contentType, body, Map.copyOf(all));
        }
    }
}
