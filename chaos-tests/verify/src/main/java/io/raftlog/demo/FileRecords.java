package io.raftlog.demo;

import io.raftlog.tools.input.JsonField;
import io.raftlog.tools.input.Lines;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Supplies the lines of a JSON Lines file as records, keyed by one of their fields. The file may be gzipped.
 *
 * <p>Immutable.
 */
record FileRecords(Path file, JsonField keyField) implements RecordSource {
    @Override
    public void forEach(Sink sink) throws IOException, InterruptedException {
        try (Lines lines = Lines.of(file)) {
            for (byte[] line = lines.next(); line != null; line = lines.next()) {
                sink.accept(new DemoRecord(lines.number() - 1, key(line, lines.number()), line));
            }
        }
    }

    private byte[] key(byte[] line, long number) throws IOException {
        try {
            return keyField.of(line)
                    .orElseThrow(() -> new IllegalArgumentException("has no field \"" + keyField.name() + "\""));
        } catch (IllegalArgumentException e) {
            throw new IOException("line " + number + " of " + file + " " + e.getMessage(), e);
        }
    }

    @Override
    public String description() {
        return "the lines of " + file.getFileName() + " by " + keyField.name();
    }
}
