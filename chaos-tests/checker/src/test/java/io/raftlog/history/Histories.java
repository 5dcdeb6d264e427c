package io.raftlog.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.Collectors;

/** Converts histories from and to text. */
public final class Histories {
    private Histories() {}

    public static History read(String text) {
        return read(text.getBytes(UTF_8));
    }

    public static History read(byte[] bytes) {
        try {
            return HistoryReader.read(new ByteArrayInputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Formats a history in the recorded form, one event per line. */
    public static String recorded(History history) {
        return history.events().stream().map(EventWriter::recorded).collect(Collectors.joining("\n", "", "\n"));
    }

    /** One JSON array of events in the short form. */
    public static String shortForm(History history) {
        return history.events().stream().map(EventWriter::shortForm).collect(Collectors.joining(",\n", "[", "]"));
    }
}
