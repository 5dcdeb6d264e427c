package io.raftlog.broker.runtime;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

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
    private final AtomicLong sampledNanos = new AtomicLong(System.nanoTime());
    private volatile boolean saturated;

    /** @param executor takes the samples */
    public CpuLoad(Executor executor) {
        this.executor = executor;
    }

    /** Returns the result of the last sample without blocking; false if the JVM does not know the load. */
    public boolean isSaturated() {
        long last = sampledNanos.get();
        long now = System.nanoTime();
        if (now - last >= SAMPLE_INTERVAL_NANOS && sampledNanos.compareAndSet(last, now)) {
            executor.execute(this::sample);
        }
        return saturated;
    }

    private void sample() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            // Each call covers the time since the previous one, so both are always made.
            double own = system.getProcessCpuLoad();
            saturated = system.getCpuLoad() >= SATURATED && own >= MIN_OWN_LOAD;
        }
    }
}
