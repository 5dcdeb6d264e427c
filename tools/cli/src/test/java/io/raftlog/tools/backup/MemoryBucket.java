package io.raftlog.tools.backup;

import com.google.common.io.ByteSource;
import io.raftlog.objectstore.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/** An object store that may acknowledge a write, and store nothing or other bytes. The URL of an object is its key. */
class MemoryBucket implements ObjectStore {
    @SuppressWarnings("ArrayRecordComponent") // Tests damage it in place.
    record Stored(byte[] content, Instant modified) {}

    final NavigableMap<String, Stored> objects = new ConcurrentSkipListMap<>();
    volatile Instant now = Instant.parse("2026-01-31T12:00:00Z");
    volatile Predicate<String> loses = _ -> false;
    volatile Predicate<String> garbles = _ -> false;

    /** Flips a bit in the middle of an object. */
    void garble(String key) {
        byte[] content = Objects.requireNonNull(objects.get(key)).content();
        if (content.length > 0) {
            content[content.length / 2] ^= 1;
        }
    }

    @Override
    public String urlOf(String key) {
        return key;
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        if (!loses.test(key)) {
            objects.put(key, new Stored(content.read(), now));
            if (garbles.test(key)) {
                garble(key);
            }
        }
    }

    @Override
    public InputStream get(String key, long position, long end) throws IOException {
        Stored object = objects.get(key);
        if (object == null) {
            throw new NoSuchFileException(key);
        }
        return new ByteArrayInputStream(ByteSource.wrap(object.content())
                .slice(position, end - position)
                .read());
    }

    @Override
    public void forEach(String prefix, Visitor visitor) throws IOException {
        for (Map.Entry<String, Stored> object :
                new TreeMap<>(objects.subMap(prefix, prefix + Character.MAX_VALUE)).entrySet()) {
            visitor.visit(
                    object.getKey(),
                    new Metadata(
                            object.getValue().content().length,
                            object.getValue().modified()));
        }
    }

    @Override
    public void delete(String key) throws IOException {
        objects.remove(key);
    }

    @Override
    public void close() {}
}
