package io.raftlog.verify;

import java.util.List;
import java.util.Map;

/**
 * The result of a run. Times are seconds since its start.
 *
 * @param verdict {@code valid}, {@code invalid}, {@code unknown} (the checker could not decide) or {@code vacuous}
 * @param workloads what each workload with topics or a protocol of its own has done
 * @param anomalies the number of each anomaly, root causes first
 * @param problems found by the run itself, not in the history
 * @param vacuous why the run proves nothing, even without anomalies
 * @param skipped requested faults that are not possible here, with the reason
 */
public record VerifyResult(
        String verdict,
        long seed,
        double seconds,
        Counts operations,
        Map<String, Map<String, Long>> workloads,
        double longestGapMs,
        Map<String, Long> faults,
        List<FaultResult> timeline,
        Map<String, String> skipped,
        Replicas replicas,
        Map<String, Long> anomalies,
        List<String> examples,
        List<String> problems,
        List<String> vacuous,
        String report) {
    /**
     * @param acknowledged sends
     * @param retried those whose first attempt had been written, but was acknowledged only by a retry
     * @param succeeded operations of any kind
     * @param refused operations that certainly did not happen
     * @param unknown operations with an unknown outcome
     * @param read records, counted each time they were read
     */
    public record Counts(long acknowledged, long retried, long succeeded, long refused, long unknown, long read) {}

    /** @param lasted until it was healed; {@code recovered} until the cluster had recovered completely */
    public record FaultResult(
            String kind, String fault, boolean bit, double at, double lasted, double recovered, String problem) {}

    /**
     * @param compared partitions whose replicas were compared byte by byte
     * @param differing the number of differences
     */
    public record Replicas(int compared, long bytes, int differing) {}

    public boolean passed() {
        return verdict.equals("valid");
    }
}
