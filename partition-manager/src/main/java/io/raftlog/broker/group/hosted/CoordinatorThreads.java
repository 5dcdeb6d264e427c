package io.raftlog.broker.group.hosted;

import io.raftlog.common.DaemonThreads;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.apache.kafka.coordinator.common.runtime.MultiThreadedEventProcessor;
import org.apache.kafka.server.util.timer.SystemTimer;
import org.apache.kafka.server.util.timer.SystemTimerReaper;
import org.apache.kafka.server.util.timer.Timer;

/**
 * The clock and threads of one coordinator epoch. They are closed when the epoch ends.
 *
 * @param processor runs the operations on groups, one at a time
 * @param background loads the group log, and matches topic patterns
 */
record CoordinatorThreads(Time time, Timer timer, CoordinatorEventProcessor processor, ExecutorService background) {
    static CoordinatorThreads real(InstantSource clock) {
        var time = new KafkaTime(clock);
        return new CoordinatorThreads(
                time,
                new SystemTimerReaper("raftlog-groups-reaper", new SystemTimer("raftlog-groups-timer")),
                new MultiThreadedEventProcessor(new LogContext(), "raftlog-groups-", 1, time, new NoRuntimeMetrics()),
                Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-groups-background")));
    }
}
