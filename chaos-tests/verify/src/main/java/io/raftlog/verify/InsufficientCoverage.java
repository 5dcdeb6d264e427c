package io.raftlog.verify;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Detects runs that did too little to be meaningful, even if the checker found no anomaly. */
final class InsufficientCoverage {
    /** The minimum number of acknowledged sends for a meaningful run. */
    static final long MIN_ACKNOWLEDGED = 200;

    private InsufficientCoverage() {}

    /**
     * @param acknowledged the number of sends that were acknowledged after the ramp-up
     * @param faults the faults that were injected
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
