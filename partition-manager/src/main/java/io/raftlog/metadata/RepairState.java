package io.raftlog.metadata;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The operators' overrides of automatic repair: maintenance windows, and the pause of moves.
 *
 * <p>Immutable.
 *
 * @param maintenance the nodes that may be silent without being {@link NodeState#DOWN}. Each maps to the end of its
 *     maintenance in the cluster's time, in milliseconds since the epoch. The metadata leader removes expired entries
 * @param movesPaused whether queued moves stay queued
 */
public record RepairState(SortedMap<Integer, Long> maintenance, boolean movesPaused) {
    static final RepairState NONE = new RepairState(Collections.emptySortedMap(), false);

    public RepairState {
        maintenance = Collections.unmodifiableSortedMap(new TreeMap<>(maintenance));
    }

    /** @param untilMs 0 or less ends the maintenance */
    RepairState withMaintenance(int nodeId, long untilMs) {
        SortedMap<Integer, Long> changed = new TreeMap<>(maintenance);
        if (untilMs > 0) {
            changed.put(nodeId, untilMs);
        } else {
            changed.remove(nodeId);
        }
        return new RepairState(changed, movesPaused);
    }
}
