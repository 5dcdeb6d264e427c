package io.raftlog.raft.workaround;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.ratis.protocol.RaftGroupMemberId;

/**
 * Identifies the election timer threads of listeners (replicas that are still joining their group), so that these
 * timers can be kept asleep.
 *
 * <p>Defect: a listener that becomes a voter holds its lock and waits for its timer's thread, which may wait for the
 * same lock.
 * Ratis 3.3.0 · Upstream: caused by RATIS-2378, no fix found · Test: {@code PromotedListenerTest}
 *
 * <p>A timer thread can be identified only by its name, which begins with the replica's id. Thread-safe.
 */
public final class ListenerTimers {
    private static final String TIMER = "-FollowerState";
    private static final Map<String, BooleanSupplier> LISTENING = new ConcurrentHashMap<>();

    private ListenerTimers() {}

    /**
     * Registers a replica. Must be called when the replica is opened, before its timer starts.
     *
     * @param listening whether the replica is currently a listener; called repeatedly
     * @return an action that unregisters the replica, to be run after it has closed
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
