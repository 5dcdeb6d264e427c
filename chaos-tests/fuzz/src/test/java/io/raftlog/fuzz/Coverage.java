package io.raftlog.fuzz;

import java.lang.reflect.Field;
import java.lang.reflect.Method;

/**
 * Jazzer's coverage counters, which all threads share. Jazzer credits an input with everything that runs during its
 * call, and has no API to exclude the harness's own work, such as a restart of the node.
 */
final class Coverage {
    /** The number of counters, for the environment variable {@code JAZZER_MAX_NUM_COUNTERS}. */
    static final int MAX_COUNTERS = 1 << 18;

    private final long address;
    private final Object unsafe;
    private final long arrayOffset;
    private final Method copyMemory;

    Coverage() throws ReflectiveOperationException {
        address = Class.forName("com.code_intelligence.jazzer.runtime.CoverageMap")
                .getField("countersAddress")
                .getLong(null);
        Class<?> type = Class.forName("sun.misc.Unsafe");
        Field instance = type.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        unsafe = instance.get(null);
        arrayOffset = type.getField("ARRAY_BYTE_BASE_OFFSET").getInt(null);
        copyMemory = type.getMethod("copyMemory", Object.class, long.class, Object.class, long.class, long.class);
    }

    byte[] get() throws ReflectiveOperationException {
        byte[] counters = new byte[MAX_COUNTERS];
        copyMemory.invoke(unsafe, null, address, counters, arrayOffset, MAX_COUNTERS);
        return counters;
    }

    void set(byte[] counters) throws ReflectiveOperationException {
        copyMemory.invoke(unsafe, counters, arrayOffset, null, address, MAX_COUNTERS);
    }

    void clear() throws ReflectiveOperationException {
        set(new byte[MAX_COUNTERS]);
    }
}
