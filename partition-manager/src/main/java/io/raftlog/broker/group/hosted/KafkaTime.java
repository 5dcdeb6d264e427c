package io.raftlog.broker.group.hosted;

import java.time.InstantSource;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;

/**
 * Implements Kafka's {@link Time}, with the cluster clock as the wall clock.
 *
 * <p>Thread-safe if the clock is.
 */
record KafkaTime(InstantSource clock) implements Time {
    @Override
    public long milliseconds() {
        return clock.millis();
    }

    @Override
    public long nanoseconds() {
        return System.nanoTime();
    }

    @Override
    public void sleep(long ms) {
        Time.SYSTEM.sleep(ms);
    }

    @Override
    public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMs) throws InterruptedException {
        throw new UnsupportedOperationException("waiting for a wall-clock deadline is not supported");
    }
}
