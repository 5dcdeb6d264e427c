package io.raftlog.broker.group.hosted;

import java.util.Map;
import java.util.Set;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;

/**
 * A map of maps. The outer key {@code G} identifies a group, a producer or a record. The contents are rolled back
 * together with the Kafka library's state if a write fails.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupMaps<G, K, V> {
    private final SnapshotRegistry registry;
    private final TimelineHashMap<G, TimelineHashMap<K, V>> maps;

    GroupMaps(SnapshotRegistry registry) {
        this.registry = registry;
        this.maps = new TimelineHashMap<>(registry, 0);
    }

    /** The groups that have entries. */
    Set<G> groups() {
        return maps.keySet();
    }

    Map<K, V> of(G groupId) {
        TimelineHashMap<K, V> entries = maps.get(groupId);
        return entries == null ? Map.of() : entries;
    }

    void put(G groupId, K key, V value) {
        TimelineHashMap<K, V> entries = maps.get(groupId);
        if (entries == null) {
            entries = new TimelineHashMap<>(registry, 0);
            maps.put(groupId, entries);
        }
        entries.put(key, value);
    }

    void remove(G groupId, K key) {
        TimelineHashMap<K, V> entries = maps.get(groupId);
        if (entries != null) {
            entries.remove(key);
            if (entries.isEmpty()) {
                maps.remove(groupId);
            }
        }
    }
}
