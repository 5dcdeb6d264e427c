package io.raftlog.verify;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Finds out whether a run was too small to prove anything, whatever the checker says. */
final class InsufficientCoverage {
    /** With fewer, a correct result may be luck. */
    static final long LEAST_ACKNOWLEDGED = 200;

    private InsufficientCoverage() {}

    /**
     * @param acknowledged the sends after the ramp-up
     * @param faults the injected faults; empty if none were wanted
     * @param finallyRead the number of records in the final read of each topic
     */
    static List<String> reasons(
            long acknowledged, boolean faultsWanted, List<InjectedFault> faults, Map<String, Long> finallyRead) {
        List<String> reasons = new ArrayList<>();
        if (acknowledged < LEAST_ACKNOWLEDGED) {
            reasons.add(acknowledged + " sends were acknowledged after the ramp-up, fewer than " + LEAST_ACKNOWLEDGED);
        }
        if (faultsWanted && faults.stream().noneMatch(InjectedFault::bit)) {
            reasons.add(faults.isEmpty() ? "no fault was injected" : "no fault had any effect");
        }
        finallyRead.forEach((topic, records) -> {
            if (records == 0) {
                reasons.add("the final read found nothing in " + topic);
            }
        });
        return reasons;
    }
}
