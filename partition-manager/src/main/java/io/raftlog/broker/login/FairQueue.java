package io.raftlog.broker.login;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue whose keys take turns. When it is full, the key with the most elements loses one, so one key can
 * neither delay nor displace the others.
 *
 * <p>Not thread-safe.
 */
final class FairQueue<K, E> {
    private final int capacity;
    /** In the order of the keys' next turns. No queue is empty. */
    private final Map<K, Deque<E>> queues = new LinkedHashMap<>();

    private int size;

    FairQueue(int capacity) {
        this.capacity = capacity;
    }

    /** Adds an element, and returns the element that was evicted for it, if any. */
    @Nullable
    E add(K key, E element) {
        queues.computeIfAbsent(key, first -> new ArrayDeque<>()).add(element);
        if (++size <= capacity) {
            return null;
        }
        Map.Entry<K, Deque<E>> longest = Collections.max(
                queues.entrySet(),
                Comparator.comparingInt(entry -> entry.getValue().size()));
        E evicted = longest.getValue().getFirst();
        remove(longest.getKey(), evicted);
        return evicted;
    }

    /** Removes the oldest element of the key whose turn it is. Returns null if the queue is empty. */
    @Nullable
    E poll() {
        if (size == 0) {
            return null;
        }
        Map.Entry<K, Deque<E>> turn = queues.entrySet().iterator().next();
        Deque<E> queue = turn.getValue();
        queues.remove(turn.getKey());
        E next = queue.remove();
        size--;
        if (!queue.isEmpty()) {
            queues.put(turn.getKey(), queue);
        }
        return next;
    }

    /** Like {@link #poll()}, but a key that has an element goes out of turn. */
    @Nullable
    E poll(K preferred) {
        Deque<E> queue = queues.get(preferred);
        if (queue == null) {
            return poll();
        }
        E next = queue.getFirst();
        remove(preferred, next);
        return next;
    }

    /** Returns whether the element was in the queue. */
    boolean remove(K key, E element) {
        Deque<E> queue = queues.get(key);
        if (queue == null || !queue.remove(element)) {
            return false;
        }
        size--;
        if (queue.isEmpty()) {
            queues.remove(key);
        }
        return true;
    }
}
