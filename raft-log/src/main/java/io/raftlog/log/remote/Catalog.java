package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import com.google.common.primitives.Ints;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The topics that have objects in a bucket. Listing their segments instead would take a request for every 500. All methods block. */
public final class Catalog {
    private static final String PREFIX = "catalog/";
    private static final String MANIFESTS = "manifest-";
    private static final Pattern KEY = Pattern.compile(PREFIX + "([0-9a-f-]{36})-(.+)");

    /** A topic. Its name may have been used again after its deletion. */
    public record Entry(UUID topicId, String name) {
        private String key() {
            return PREFIX + topicId + "-" + name;
        }
    }

    private Catalog() {}

    /** Idempotent. */
    static void add(ObjectStore store, Entry topic) throws IOException {
        store.put(topic.key(), ByteSource.empty());
        if (!store.list(topic.key()).containsKey(topic.key())) {
            throw new IOException("the store has acknowledged " + store.urlOf(topic.key()) + ", but lacks it");
        }
    }

    public static List<Entry> list(ObjectStore store) throws IOException {
        List<Entry> topics = new ArrayList<>();
        store.forEach(PREFIX, (key, _) -> {
            Matcher name = KEY.matcher(key);
            if (name.matches()) {
                topics.add(new Entry(UUID.fromString(name.group(1)), name.group(2)));
            }
        });
        return topics;
    }

    /** The numbers of the partitions of a topic that have objects. */
    public static NavigableSet<Integer> partitionsOf(ObjectStore store, Entry topic) throws IOException {
        return store.folders(RemoteLog.prefixOf(topic.topicId())).stream()
                .map(Ints::tryParse)
                .filter(Objects::nonNull)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Deletes all objects of a topic while it lists them, so a topic of any size takes the same memory. The entry goes last, so that an
     * interrupted deletion is repeated.
     */
    public static void delete(ObjectStore store, Entry topic) throws IOException {
        String prefix = RemoteLog.prefixOf(topic.topicId());
        ObjectStore.Visitor delete = (key, _) -> store.delete(key);
        // All manifests go first. A restore refuses segments without one, but would take a partition without any object
        // for empty.
        for (int partition : partitionsOf(store, topic)) {
            store.forEach(prefix + partition + "/" + MANIFESTS, delete);
        }
        store.forEach(prefix, delete);
        store.delete(topic.key());
    }
}
