package io.raftlog.history;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads a history in either form: one event per line, or one array of events. Takes memory in proportion to its input.
 *
 * <p>Thread-safe.
 */
public final class HistoryReader {
    private static final JsonFactory JSON = JsonFactory.builder()
            // A history is always UTF-8. Jackson's charset detection mistakes some inputs for UTF-32, and then reports
            // errors without a position.
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(64)
                    .maxStringLength(1024 * 1024)
                    .build())
            .build();

    private HistoryReader() {}

    public static History read(Path file) throws IOException {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), 1 << 16)) {
            return read(in);
        }
    }

    /** @throws BadHistoryException at the first error */
    public static History read(InputStream in) throws IOException {
        try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), in)) {
            try {
                return read(json);
            } catch (JacksonIOException e) {
                throw e.getCause();
            } catch (JacksonException e) {
                // Some of Jackson's exceptions have no location. Use the parser's current location for them.
                boolean hasLocation = e.getLocation() != null && e.getLocation().getLineNr() > 0;
                TokenStreamLocation at = hasLocation ? e.getLocation() : json.currentLocation();
                throw new BadHistoryException(at.getLineNr(), at.getColumnNr(), e.getOriginalMessage());
            }
        }
    }

    private static History read(JsonParser json) {
        History.Builder history = new History.Builder();
        EventReader events = new EventReader(json);
        if (json.nextToken() == JsonToken.START_ARRAY) {
            JsonToken second = json.nextToken();
            if (second == JsonToken.START_ARRAY || second == JsonToken.START_OBJECT || second == JsonToken.END_ARRAY) {
                readArray(json, events, history);
                return history.build();
            }
            add(json, events.readShortRest(), history);
            json.nextToken();
        }
        while (json.currentToken() != null) {
            add(json, events.read(), history);
            json.nextToken();
        }
        return history.build();
    }

    private static void readArray(JsonParser json, EventReader events, History.Builder history) {
        while (json.currentToken() != JsonToken.END_ARRAY) {
            add(json, events.read(), history);
            json.nextToken();
        }
        if (json.nextToken() != null) {
            throw EventReader.bad(json, "unexpected content after the array of events");
        }
    }

    private static void add(JsonParser json, Event event, History.Builder history) {
        try {
            history.add(event);
        } catch (IllegalArgumentException e) {
            throw EventReader.bad(json, String.valueOf(e.getMessage()));
        }
    }
}
