package io.raftlog.tools.admin.report;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The result of a run. Times are seconds since its start.
 *
 * @param verdict {@code valid}, {@code invalid}, {@code unknown} (the checker could not decide) or {@code vacuous}
 * @param workloads the counters of each workload that has its own topics or its own protocol
 * @param anomalies the number of each anomaly, root causes first
 * @param problems the problems that were found outside of the history, such as replicas that differ
 * @param vacuous the reasons why the run did too little to be meaningful
 * @param skipped the requested kinds of fault that are unavailable, with the reason for each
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
    /** Refuses missing parts, which a damaged {@code verdict.json} would otherwise leave null. */
    public VerifyResult {
        Stream.of(
                        verdict,
                        operations,
                        workloads,
                        faults,
                        timeline,
                        skipped,
                        replicas,
                        anomalies,
                        examples,
                        problems,
                        vacuous)
                .forEach(part -> Objects.requireNonNull(part, "a part of the result is missing"));
    }

    /**
     * @param acknowledged the number of sends that were acknowledged
     * @param deduplicated the sends whose retry the broker recognized as a duplicate
     * @param succeeded the operations of any kind that succeeded
     * @param refused operations that certainly did not happen
     * @param unknown operations with an unknown outcome
     * @param read the records that were read, counted once per read
     */
    public record Counts(long acknowledged, long deduplicated, long succeeded, long refused, long unknown, long read) {}

    /**
     * One fault of the run.
     *
     * @param effective whether the fault had an effect
     * @param durationSeconds the time until the fault was healed
     * @param recoverySeconds the time from the healing until the cluster had recovered completely
     */
    public record FaultResult(
            String kind,
            String fault,
            boolean effective,
            double startSeconds,
            double durationSeconds,
            double recoverySeconds,
            String problem) {}

    /** @param compared the number of partitions whose replicas were compared byte by byte */
    public record Replicas(int compared, long bytes, int differences) {}

    public boolean passed() {
        return verdict.equals("valid");
    }
}
