package io.raftlog.tools.admin.schema;

import java.io.IOException;
import java.io.Writer;

/** Converts the payloads of one schema. Thread-safe. */
interface JsonDecoder {
    /** Writes the bytes from {@code offset} on as JSON. Throws, checked or not, if they do not match the schema. */
    void decode(byte[] bytes, int offset, Writer out) throws IOException;
}
