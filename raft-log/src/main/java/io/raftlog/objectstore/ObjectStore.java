package io.raftlog.objectstore;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The objects below a prefix of a bucket. Keys are relative to that prefix. A write is atomic, and every later read or listing sees it.
 *
 * <p>Thread-safe. All methods block, and retry transient failures. After an exception, the outcome of a write or a deletion is unknown.
 */
public interface ObjectStore extends AutoCloseable {
    /** @param modified by the clock of the store */
    record Metadata(long bytes, Instant modified) {}

    /** Receives the objects of a listing. It may use the store, also to delete what it has received. An exception ends the listing. */
    @FunctionalInterface
    interface Visitor {
        void visit(String key, Metadata object) throws IOException;
    }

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

    /**
     * Visits the objects whose keys begin with {@code prefix}, and holds only one page of them in memory. A long listing is not atomic:
     * within a folder it proceeds in the order of the keys.
     */
    void forEach(String prefix, Visitor visitor) throws IOException;

    /** Collects a whole listing in memory. One that grows with the number of records needs {@link #forEach}. */
    default NavigableMap<String, Metadata> list(String prefix) throws IOException {
        NavigableMap<String, Metadata> objects = new TreeMap<>();
        forEach(prefix, objects::put);
        return objects;
    }

    /**
     * Returns the names of the folders directly below a prefix. A folder is a part of a key that a slash follows.
     *
     * @param prefix empty, or ends with a slash
     */
    default NavigableSet<String> folders(String prefix) throws IOException {
        NavigableSet<String> names = new TreeSet<>();
        forEach(prefix, (key, _) -> {
            int slash = key.indexOf('/', prefix.length());
            if (slash >= 0) {
                names.add(key.substring(prefix.length(), slash));
            }
        });
        return names;
    }

    /** Deletes an object, if it exists. */
    void delete(String key) throws IOException;

    @Override
    void close();
}
