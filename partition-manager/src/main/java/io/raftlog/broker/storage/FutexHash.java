package io.raftlog.broker.storage;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enlarges the kernel's table of this process' sleeping threads. Since Linux 6.17 each process has its own, with only four
 * slots for each core, and each wake-up searches a slot. Replicas keep thousands of threads asleep, so that search would
 * take a third of an idle node's CPU time. No JVM option sets the size; see {@code PR_FUTEX_HASH} in prctl(2).
 *
 * <p>Thread-safe.
 */
final class FutexHash {
    private static final Logger LOG = LoggerFactory.getLogger(FutexHash.class);

    /** With fewer replicas, the gain is not worth the time that the native linker takes to load. */
    static final int MIN_REPLICAS = 50;

    /** A slot takes 64 bytes of kernel memory. */
    static final int SLOTS = 8_192;

    private static final int PR_FUTEX_HASH = 78;
    private static final long SET_SLOTS = 1;
    private static final long GET_SLOTS = 2;

    private static boolean attempted;

    private FutexHash() {}

    /** Enlarges the table once the node has many replicas. A failure costs only speed, and is logged. */
    static synchronized void fit(int replicas) {
        if (attempted || replicas < MIN_REPLICAS) {
            return;
        }
        attempted = true;
        try {
            int slots = slots();
            if (slots > 0 && slots < SLOTS && prctl(SET_SLOTS, SLOTS) != 0) {
                LOG.warn("the kernel keeps its futex hash at {} slots, so many partitions take more CPU time", slots);
            }
        } catch (LinkageError | RuntimeException e) {
            LOG.warn(
                    "cannot enlarge the kernel's futex hash, so many partitions may take more CPU time: {}",
                    e.toString());
        }
    }

    /** Returns the size of the table; not positive if the process has none of its own. */
    static int slots() {
        boolean linux64 = System.getProperty("os.name").equals("Linux") && ADDRESS.byteSize() == Long.BYTES;
        return linux64 ? prctl(GET_SLOTS, 0) : 0;
    }

    private static int prctl(long operation, long slots) {
        Linker linker = Linker.nativeLinker();
        MethodHandle prctl = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("prctl"),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                Linker.Option.firstVariadicArg(1));
        try {
            return (int) prctl.invokeExact(PR_FUTEX_HASH, operation, slots, 0L, 0L);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call prctl: " + e, e);
        }
    }
}
