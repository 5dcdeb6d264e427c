package io.raftlog.tools.mirror;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/**
 * The time of a mirror: the wall clock for its reports, a monotonic clock for its timeouts, and its sleeps. Tests replace it so
 * that they need not wait.
 *
 * <p>Thread-safe.
 */
public interface MirrorClock extends InstantSource {
    MirrorClock SYSTEM = new MirrorClock() {
        @Override
        public Instant instant() {
            return Instant.now();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void sleep(Duration duration) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        }
    };

    /** As with {@link System#nanoTime}, only differences between values are meaningful. */
    long nanoTime();

    /** Blocks the calling thread for at least this long. */
    void sleep(Duration duration) throws InterruptedException;
}
