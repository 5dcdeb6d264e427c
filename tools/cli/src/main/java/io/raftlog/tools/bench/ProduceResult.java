package io.raftlog.tools.bench;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/**
 * The result of a produce benchmark.
 *
 * @param records the number of acknowledged records
 * @param failure the error of the first record that was not acknowledged; empty if all records were acknowledged
 * @param megabytesPerSecond the throughput, counting only values; a megabyte is 10^6 bytes
 * @param latencyMs the time from when a record is due to its acknowledgement
 * @param nodes the resources that the nodes used; empty if the cluster runs on other machines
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
