package io.raftlog.broker;

import io.raftlog.broker.runtime.StatusNotice;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/**
 * The sources of the notices in a node's status. Each is asked whenever the status is.
 *
 * <p>Thread-safe.
 */
final class NodeNotices {
    private final List<Supplier<List<StatusNotice>>> sources = new CopyOnWriteArrayList<>();

    void add(Supplier<List<StatusNotice>> source) {
        sources.add(source);
    }

    List<StatusNotice> all() {
        return sources.stream().flatMap(source -> source.get().stream()).toList();
    }
}
