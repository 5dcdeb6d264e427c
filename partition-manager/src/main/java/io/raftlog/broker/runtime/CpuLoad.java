package io.raftlog.broker.runtime;

import java.lang.management.OperatingSystemMXBean;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Tells whether the CPUs of this machine or container are saturated, with this process as one of the causes. The load is sampled only on demand, so an idle node reads
 * no files for it.
 *
 * <p>Thread-safe.
 */
public final class CpuLoad {
    private static final double SATURATED = 0.85;
    /** Below this part of all CPU time, the process would gain little by saving some. */
    private static final double MIN_OWN_LOAD = 0.1;

    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    private final Executor executor;
    private final OperatingSystemMXBean system;
    private final LongSupplier nanoTime;
    private final AtomicLong sampledNanos;
    private volatile boolean saturated;

    /** @param executor takes the samples */
    public CpuLoad(OperatingSystemMXBean system, LongSupplier nanoTime, Executor executor) {
        this.system = system;
        this.nanoTime = nanoTime;
        this.sampledNanos = new AtomicLong(nanoTime.getAsLong());
        this.executor = executor;
    }

    /** Returns the result of the last sample without blocking; false if the JVM does not know the load. */
    public boolean isSaturated() {
        long last = sampledNanos.get();
        long now = nanoTime.getAsLong();
        if (now - last >= SAMPLE_INTERVAL_NANOS && sampledNanos.compareAndSet(last, now)) {
            executor.execute(this::sample);
        }
        return saturated;
    }

    private void sample() {
        if (system instanceof com.sun.management.OperatingSystemMXBean loads) {
            // Each call covers the time since the previous one, so both are always made.
            double own = loads.getProcessCpuLoad();
            saturated = loads.getCpuLoad() >= SATURATED && own >= MIN_OWN_LOAD;
        }
    }
}
