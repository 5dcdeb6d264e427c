package io.raftlog.raft.workaround;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.apache.ratis.server.RaftServer;

/**
 * Starts an election at once, by calling the same method as Ratis' election timer, under the same lock. Ratis still
 * handles terms, votes and the comparison of logs.
 *
 * <p>Defect: the only public way to start an election is a request from the leader, which Ratis refuses if the log is
 * empty or the last election had no winner.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code LeaderlessGroupTest}
 *
 * <p>Thread-safe.
 */
public final class RatisCandidate {
    private static final String SERVER = "org.apache.ratis.server.impl.RaftServerImpl";

    private final MethodHandle hasStarted;
    private final MethodHandle changeToCandidate;

    private RatisCandidate(MethodHandle hasStarted, MethodHandle changeToCandidate) {
        this.hasStarted = hasStarted;
        this.changeToCandidate = changeToCandidate;
    }

    /**
     * Looks up the Ratis internals.
     *
     * @throws IllegalStateException if this version of Ratis is not supported
     */
    public static RatisCandidate create() {
        try {
            Class<?> server = Class.forName(SERVER);
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(server, MethodHandles.lookup());
            return new RatisCandidate(
                    lookup.findVirtual(server, "isRunning", MethodType.methodType(boolean.class))
                            .asType(MethodType.methodType(boolean.class, RaftServer.Division.class)),
                    lookup.findVirtual(server, "changeToCandidate", MethodType.methodType(void.class, boolean.class))
                            .asType(MethodType.methodType(void.class, RaftServer.Division.class, boolean.class)));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "this version of Ratis is not supported: its way of starting elections has changed", e);
        }
    }

    /**
     * Starts an election in a higher term without a pre-vote, for use when the leader is suspected to have failed.
     * Returns whether the election was started.
     */
    public boolean startElection(RaftServer.Division division) {
        synchronized (division) {
            return isRunningFollower(division) && hasVote(division) && change(division, true);
        }
    }

    /**
     * Starts a pre-vote (Raft dissertation §9.6) if no leader is known or the election timer has expired, and returns
     * whether it was started. The term increases only if the pre-vote succeeds. A removed follower whose timer has
     * expired closes itself instead.
     */
    public boolean startElectionIfLeaderless(RaftServer.Division division) {
        synchronized (division) {
            boolean due = ElectionTimers.INSTANCE.overdueMs(division) >= 0
                    || (division.getInfo().getLeaderId() == null && hasVote(division));
            return due && isRunningFollower(division) && change(division, false);
        }
    }

    private boolean isRunningFollower(RaftServer.Division division) {
        try {
            return (boolean) hasStarted.invokeExact(division)
                    && division.getInfo().isFollower();
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    /**
     * Whether this replica is a voter. Ratis closes the group if a non-voter becomes a candidate.
     */
    public static boolean hasVote(RaftServer.Division division) {
        return division.getRaftConf().getCurrentPeers().stream()
                .anyMatch(voter -> voter.getId().equals(division.getId()));
    }

    private boolean change(RaftServer.Division division, boolean inHigherTerm) {
        try {
            changeToCandidate.invokeExact(division, inHigherTerm);
            return true;
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    /**
     * Converts a failure of a method handle to an unchecked exception. The invoked Ratis methods declare no checked
     * exceptions.
     */
    private static RuntimeException unchecked(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        return thrown instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(thrown);
    }
}
