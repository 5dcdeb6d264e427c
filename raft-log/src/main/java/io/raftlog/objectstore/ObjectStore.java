package io.raftlog.objectstore;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.NavigableMap;

/**
 * The objects below a prefix of a bucket. Keys are relative to that prefix. A write is atomic, and every later read or listing sees it.
 *
 * <p>Thread-safe. All methods block, and retry transient failures. After an exception, the outcome of a write or a deletion is unknown.
 */
public interface ObjectStore extends AutoCloseable {
    /** @param modified by the clock of the store */
    record Metadata(long bytes, Instant modified) {}

    /** The address of an object, for messages. The empty key gives that of the prefix. */
    String urlOf(String key);

    /** Creates or replaces an object. The store checks the bytes against their checksum, so {@code content} is read several times. */
    void put(String key, ByteSource content) throws IOException;

    /**
     * Reads an object from {@code position}, inclusive, to {@code end}, exclusive, or to its own end. The stream never ends early: after a broken connection it continues, or throws.
     *
     * @throws NoSuchFileException if there is no such object
     */
    InputStream get(String key, long position, long end) throws IOException;

    /** Reads an object from a position to its end. */
    default InputStream get(String key, long position) throws IOException {
        return get(key, position, Long.MAX_VALUE);
    }

    /** Reads a whole object into memory. */
    default byte[] read(String key) throws IOException {
        try (InputStream in = get(key, 0)) {
            return in.readAllBytes();
        }
    }

    /** Returns the objects whose keys begin with {@code prefix}. A long listing is not atomic: it proceeds in the order of the keys. */
    NavigableMap<String, Metadata> list(String prefix) throws IOException;

    /** Deletes an object, if it exists. */
    void delete(String key) throws IOException;

    @Override
    void close();
}
