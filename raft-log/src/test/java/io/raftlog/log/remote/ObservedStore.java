package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the keys that are read from a store, and those that are deleted. */
record ObservedStore(ObjectStore store, List<String> read, List<String> deleted) implements ObjectStore {
    ObservedStore(ObjectStore store) {
        this(store, new CopyOnWriteArrayList<>(), new CopyOnWriteArrayList<>());
    }

    @Override
    public String urlOf(String key) {
        return store.urlOf(key);
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        store.put(key, content);
    }

    @Override
    public InputStream get(String key, long position, long end) throws IOException {
        read.add(key);
        return store.get(key, position, end);
    }

    @Override
    public void forEach(String prefix, Visitor visitor) throws IOException {
        store.forEach(prefix, visitor);
    }

    @Override
    public void delete(String key) throws IOException {
        deleted.add(key);
        store.delete(key);
    }

    @Override
    public void close() {
        store.close();
    }
}
