package io.raftlog.client.internal;

import io.raftlog.client.RebalanceListener;
import io.raftlog.client.StartFrom;
import java.time.Duration;
import java.util.function.Function;

/**
 * The group settings of a consumer.
 *
 * @param commitInterval how often processed offsets are committed automatically; zero for never
 * @param commits a function that decorates the {@link GroupCommits}, for example to commit offsets in transactions
 */
record GroupOptions(
        StartFrom start,
        Duration commitInterval,
        RebalanceListener listener,
        Function<GroupCommits, OffsetCommits> commits) {
    boolean autoCommit() {
        return !commitInterval.isZero();
    }
}
