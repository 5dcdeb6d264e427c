package io.raftlog.fuzz;

import com.code_intelligence.jazzer.api.HookType;
import com.code_intelligence.jazzer.api.MethodHook;
import java.lang.invoke.MethodHandle;
import java.time.Duration;

/**
 * A Jazzer hook that shortens the waits of requests: long polls, the interval between two barriers for unknown topics,
 * and the wait for a transaction that does not exist. A search would otherwise spend most of its time in them.
 */
public final class FastTimers {
    private static final int SPEEDUP = 1_000;

    private FastTimers() {}

    @MethodHook(
            type = HookType.REPLACE,
            targetClassName = "io.raftlog.broker.runtime.RequestTimer",
            targetMethod = "after")
    public static Object after(MethodHandle method, Object timer, Object[] arguments, int hookId) throws Throwable {
        // A delay of zero would turn polling into spinning.
        Duration delay = ((Duration) arguments[0]).dividedBy(SPEEDUP).plusMillis(1);
        return method.invoke(timer, delay, arguments[1]);
    }
}
