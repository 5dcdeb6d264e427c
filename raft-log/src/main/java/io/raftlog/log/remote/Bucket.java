package io.raftlog.log.remote;

import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A node's object store and its cache. The store is opened at its first use, so a node starts without it, and loads no SDK unless a topic
 * is tiered.
 *
 * <p>Thread-safe.
 */
public final class Bucket implements AutoCloseable {
    /** The bucket of a node that has none. All its requests fail. */
    public static final Bucket NONE = new Bucket(
            () -> {
                throw new IOException("the node has no remote.url");
            },
            new RemoteCache(0));

    /** Opens a store. It is called again after a failure. */
    public interface Connector {
        ObjectStore open() throws IOException;
    }

    private final Connector connector;
    private final RemoteCache cache;
    private volatile @Nullable ObjectStore store;

    public Bucket(Connector connector, RemoteCache cache) {
        this.connector = connector;
        this.cache = cache;
    }

    /** Blocks while the store is being opened. */
    public synchronized ObjectStore store() throws IOException {
        ObjectStore open = store == null ? connector.open() : store;
        store = open;
        return open;
    }

    public RemoteCache cache() {
        return cache;
    }

    @Override
    public void close() {
        cache.close();
        Optional.ofNullable(store).ifPresent(ObjectStore::close);
    }
}
