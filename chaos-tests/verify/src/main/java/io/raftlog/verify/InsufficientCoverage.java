package io.raftlog.verify;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Finds out whether a run was too small to prove anything, whatever the checker says. */
final class InsufficientCoverage {
    /** With fewer sends, a valid verdict may be luck. */
    static final long MIN_ACKNOWLEDGED = 200;

    private InsufficientCoverage() {}

    /**
     * @param acknowledged the sends after the ramp-up
     * @param faults the injected faults; empty if none were wanted
     * @param finalReadCounts the number of records in the final read of each topic
     */
    static List<String> reasons(
            long acknowledged, boolean faultsWanted, List<InjectedFault> faults, Map<String, Long> finalReadCounts) {
        List<String> reasons = new ArrayList<>();
        if (acknowledged < MIN_ACKNOWLEDGED) {
            reasons.add(acknowledged + " sends were acknowledged after the ramp-up, fewer than " + MIN_ACKNOWLEDGED);
        }
        if (faultsWanted && faults.stream().noneMatch(InjectedFault::effective)) {
            reasons.add(faults.isEmpty() ? "no fault was injected" : "no fault had any effect");
        }
        finalReadCounts.forEach((topic, records) -> {
            if (records == 0) {
                reasons.add("the final read found nothing in " + topic);
            }
        });
        return reasons;
    }
}
