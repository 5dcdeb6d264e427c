package io.raftlog.raft.workaround;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;

/**
 * Restarts the election timer of a follower, as an append from its leader does. Coalesced heartbeats and postponed
 * elections need this.
 *
 * <p>Defect: Ratis has no public method to restart the timer.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code QuietThreadsTest}
 *
 * <p>Thread-safe.
 */
public final class ElectionTimers {
    private static final String SERVER = "org.apache.ratis.server.impl.RaftServerImpl";
    private static final String REASON = "org.apache.ratis.server.impl.FollowerState$UpdateType";
    /**
     * The only {@code FollowerState.UpdateType} without side effects. The other types start or end an operation that
     * delays elections.
     */
    private static final String UPDATE_TYPE = "REQUEST_VOTE";

    private final MethodHandle updateLastRpcTime;

    private ElectionTimers(MethodHandle updateLastRpcTime) {
        this.updateLastRpcTime = updateLastRpcTime;
    }

    /**
     * Looks up the Ratis internals.
     *
     * @throws IllegalStateException if this version of Ratis is not supported
     */
    public static ElectionTimers create() {
        try {
            Class<?> server = Class.forName(SERVER);
            Class<?> reason = Class.forName(REASON);
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(server, MethodHandles.lookup());
            MethodHandle update =
                    lookup.findVirtual(server, "updateLastRpcTime", MethodType.methodType(Optional.class, reason));
            Object type = lookup.findStaticGetter(reason, UPDATE_TYPE, reason).invoke();
            return new ElectionTimers(MethodHandles.insertArguments(update, 1, type)
                    .asType(MethodType.methodType(Optional.class, RaftServer.Division.class)));
        } catch (Throwable e) {
            throw new IllegalStateException(
                    "this version of Ratis is not supported: its election timer has changed", e);
        }
    }

    /** Resets the replica's election timer. Returns false if the replica is not a follower. */
    public boolean postpone(RaftServer.Division replica) {
        try {
            return ((Optional<?>) updateLastRpcTime.invokeExact(replica)).isPresent();
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}
