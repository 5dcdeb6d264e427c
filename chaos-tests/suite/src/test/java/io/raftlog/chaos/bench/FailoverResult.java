package io.raftlog.chaos.bench;

import java.util.Collection;
import java.util.List;

/**
 * The result of a {@link FailoverBench}.
 *
 * @param runMs the time until all partitions that the node led accepted writes again; one value per run
 * @param partitionMs the time until a partition that the node led accepted writes again; one value per partition and
 *     run
 * @param othersGapMs the longest time without an acknowledgement, for each partition that the node did not lead
 */
public record FailoverResult(List<Run> runs, Spread runMs, Spread partitionMs, Spread othersGapMs) {
    /**
     * @param node the node that was killed or paused
     * @param led the number of partitions that the node led
     * @param worstMs the time until all partitions that the node led accepted writes again; 0 if it led none
     * @param othersGapMs the longest time without an acknowledgement in a partition that the node did not lead
     */
    public record Run(int node, int led, double medianMs, double worstMs, double othersGapMs) {}

    /** Percentiles of a sample; zeros if it is empty. */
    public record Spread(int count, double median, double p90, double worst) {
        static Spread of(Collection<Double> values) {
            List<Double> sorted = values.stream().sorted().toList();
            return sorted.isEmpty()
                    ? new Spread(0, 0, 0, 0)
                    : new Spread(sorted.size(), at(sorted, 0.5), at(sorted, 0.9), at(sorted, 1));
        }

        private static double at(List<Double> sorted, double share) {
            return sorted.get((int) Math.ceil(share * sorted.size()) - 1);
        }
    }

    public FailoverResult {
        runs = List.copyOf(runs);
    }
}
