package io.raftlog.tools.bench;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/**
 * The result of writing a load.
 *
 * @param records the number of acknowledged records
 * @param failure of the first record that was not acknowledged; empty if all were
 * @param megabytesPerSecond values only; a megabyte is 10^6 bytes
 * @param latencyMs from when a record is due to its acknowledgement
 * @param nodes empty if the cluster runs on other machines
 */
public record ProduceResult(
        long records,
        long failed,
        String failure,
        double seconds,
        double recordsPerSecond,
        double megabytesPerSecond,
        Latency latencyMs,
        double clientCpuSeconds,
        Optional<ClusterUsage> nodes,
        @JsonIgnore Histogram latencies) {}
