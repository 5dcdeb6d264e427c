package io.raftlog.raft.workaround;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.ratis.protocol.RaftGroupMemberId;

/**
 * The election timers of replicas that are listeners until they have joined their group. Such a timer has nothing to
 * do, and must not wake.
 *
 * <p>Defect: a listener that becomes a voter holds its lock and waits for its timer's thread, which may wait for the
 * same lock.
 * Ratis 3.3.0 · Upstream: caused by RATIS-2378, no fix found · Test: {@code PromotedListenerTest}
 *
 * <p>A timer's thread is known only by its name, which begins with that of its replica. Thread-safe.
 */
public final class ListenerTimers {
    private static final String TIMER = "-FollowerState";
    private static final Map<String, BooleanSupplier> LISTENING = new ConcurrentHashMap<>();

    private ListenerTimers() {}

    /**
     * Call this when the replica is opened, before its timer starts.
     *
     * @param listening whether it is a listener now; called repeatedly
     * @return to be run when the replica has closed
     */
    public static Runnable opened(RaftGroupMemberId replica, BooleanSupplier listening) {
        String timer = replica + TIMER;
        LISTENING.put(timer, listening);
        return () -> LISTENING.remove(timer, listening);
    }

    /** Whether the calling thread is the election timer of a listener. */
    public static boolean isListenerTimer() {
        BooleanSupplier listening = LISTENING.get(Thread.currentThread().getName());
        return listening != null && listening.getAsBoolean();
    }
}
