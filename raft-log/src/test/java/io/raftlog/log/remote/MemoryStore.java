package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import com.google.protobuf.ByteString;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** A store with a clock that the test sets, whose writes may go wrong. Confined to one thread. */
final class MemoryStore implements ObjectStore {
    enum Put {
        STORED,
        /** It is acknowledged, and nothing is stored. */
        DROPPED,
        GARBLED,
        /** It is stored, and fails. */
        UNCONFIRMED
    }

    private record Stored(ByteString bytes, Instant written) {}

    private final NavigableMap<String, Stored> objects = new TreeMap<>();

    Instant now = Instant.EPOCH;
    Function<String, Put> puts = _ -> Put.STORED;
    Consumer<String> beforeDelete = _ -> {};

    boolean has(String key) {
        return objects.containsKey(key);
    }

    @Override
    public String urlOf(String key) {
        return "memory://" + key;
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        Put outcome = puts.apply(key);
        byte[] bytes = content.read();
        if (outcome == Put.GARBLED && bytes.length > 0) {
            bytes[bytes.length / 2] ^= 1;
        }
        if (outcome != Put.DROPPED) {
            objects.put(key, new Stored(ByteString.copyFrom(bytes), now));
        }
        if (outcome == Put.UNCONFIRMED) {
            throw new IOException("no response");
        }
    }

    @Override
    public InputStream get(String key, long position, long end) throws IOException {
        Stored object = objects.get(key);
        if (object == null) {
            throw new NoSuchFileException(key);
        }
        return object.bytes()
                .substring((int) position, (int) Math.min(end, object.bytes().size()))
                .newInput();
    }

    @Override
    public void forEach(String prefix, Visitor visitor) throws IOException {
        for (var each : new TreeMap<>(objects.subMap(prefix, prefix + Character.MAX_VALUE)).entrySet()) {
            visitor.visit(
                    each.getKey(),
                    new Metadata(each.getValue().bytes().size(), each.getValue().written()));
        }
    }

    @Override
    public void delete(String key) {
        beforeDelete.accept(key);
        objects.remove(key);
    }

    @Override
    public void close() {}
}
