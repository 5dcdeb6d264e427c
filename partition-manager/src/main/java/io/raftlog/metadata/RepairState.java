package io.raftlog.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The operators' overrides of automatic repair: maintenance windows, and the pause and the throttles of moves.
 *
 * <p>Immutable.
 *
 * @param maintenance the nodes that may be silent without being {@link NodeState#DOWN}. Each maps to the end of its
 *     maintenance in the cluster's time, in milliseconds since the epoch. The metadata leader removes expired entries
 * @param movesPaused whether queued moves stay queued
 * @param throttles by node, the bytes per second under each {@link ReplicationQuota#rateKey} that is set
 */
public record RepairState(
        SortedMap<Integer, Long> maintenance, boolean movesPaused, SortedMap<Integer, Map<String, Long>> throttles) {
    static final RepairState NONE = new RepairState(Collections.emptySortedMap(), false, Collections.emptySortedMap());

    public RepairState {
        maintenance = Collections.unmodifiableSortedMap(new TreeMap<>(maintenance));
        throttles = Collections.unmodifiableSortedMap(new TreeMap<>(throttles));
    }

    /** @param untilMs 0 or less ends the maintenance */
    RepairState withMaintenance(int nodeId, long untilMs) {
        SortedMap<Integer, Long> changed = new TreeMap<>(maintenance);
        if (untilMs > 0) {
            changed.put(nodeId, untilMs);
        } else {
            changed.remove(nodeId);
        }
        return new RepairState(changed, movesPaused, throttles);
    }

    /** @param rates 0 or less deletes a rate */
    RepairState withThrottles(int nodeId, Map<String, Long> rates) {
        Map<String, Long> ofNode = new TreeMap<>(throttles.getOrDefault(nodeId, Map.of()));
        for (ReplicationQuota quota : ReplicationQuota.values()) {
            ofNode.compute(quota.rateKey(), (key, before) -> {
                Long rate = rates.get(key);
                return rate == null ? before : rate > 0 ? rate : null;
            });
        }
        SortedMap<Integer, Map<String, Long>> changed = new TreeMap<>(throttles);
        changed.compute(nodeId, (id, before) -> ofNode.isEmpty() ? null : Collections.unmodifiableMap(ofNode));
        return new RepairState(maintenance, movesPaused, changed);
    }

    RepairState without(int nodeId) {
        SortedMap<Integer, Map<String, Long>> others = new TreeMap<>(throttles);
        others.remove(nodeId);
        return new RepairState(maintenance, movesPaused, others).withMaintenance(nodeId, 0);
    }
}
