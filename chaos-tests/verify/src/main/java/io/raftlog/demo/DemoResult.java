package io.raftlog.demo;

import io.raftlog.tools.admin.report.DemoVerdict;
import java.util.List;

/**
 * The result of the demo.
 *
 * @param failed the number of failed sends, whose records may still have been written
 * @param deduplicated the number of records whose retry the broker recognized as a duplicate
 * @param pauseMs the longest time without any acknowledgement after the kill
 * @param worstPartitionPauseMs the longest time that a single partition had no acknowledgement after the kill
 * @param pauseBeforeKillMs like {@code pauseMs}, but before the kill, for comparison
 */
public record DemoResult(
        String source,
        String topic,
        int partitions,
        int replicas,
        int nodes,
        int killedNode,
        List<Integer> failedOverPartitions,
        long acknowledged,
        long failed,
        long deduplicated,
        long read,
        double writeSeconds,
        double readSeconds,
        double pauseMs,
        double worstPartitionPauseMs,
        int worstPartition,
        double pauseBeforeKillMs,
        DemoVerdict verdict) {}
