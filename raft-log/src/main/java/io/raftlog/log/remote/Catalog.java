package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import com.google.common.primitives.Ints;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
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
    }

    public static List<Entry> list(ObjectStore store) throws IOException {
        return store.list(PREFIX).keySet().stream()
                .map(KEY::matcher)
                .filter(Matcher::matches)
                .map(key -> new Entry(UUID.fromString(key.group(1)), key.group(2)))
                .toList();
    }

    /** The numbers of the partitions of a topic that have objects. */
    public static NavigableSet<Integer> partitionsOf(ObjectStore store, Entry topic) throws IOException {
        String prefix = RemoteLog.prefixOf(topic.topicId());
        return store.list(prefix).keySet().stream()
                .map(key -> Ints.tryParse(key.substring(prefix.length()).split("/", -1)[0]))
                .filter(Objects::nonNull)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Deletes all objects of a topic. The entry goes last, so that an interrupted deletion is repeated. */
    public static void delete(ObjectStore store, Entry topic) throws IOException {
        List<String> keys =
                new ArrayList<>(store.list(RemoteLog.prefixOf(topic.topicId())).keySet());
        // All manifests go first. A restore refuses segments without one, but would take a partition without any object
        // for empty.
        keys.sort(Comparator.comparing(key -> !RemoteLog.isManifest(key)));
        for (String key : keys) {
            store.delete(key);
        }
        store.delete(topic.key());
    }
}
