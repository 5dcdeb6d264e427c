package io.raftlog.history;

import java.util.HashMap;
import java.util.Map;

/**
 * Returns the same instance for equal objects, so that a history of millions of events holds each name once. Once the
 * table is full, new objects are returned without being interned.
 *
 * <p>Confined to one thread.
 */
final class Interner<T> {
    private final Map<T, T> instances = new HashMap<>();
    private final int maxSize;

    Interner(int maxSize) {
        this.maxSize = maxSize;
    }

    T intern(T value) {
        T existing = instances.get(value);
        if (existing == null && instances.size() < maxSize) {
            instances.put(value, value);
        }
        return existing == null ? value : existing;
    }
}
