package io.raftlog.raft.workaround;

import java.lang.reflect.Method;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Lets a new member vote as soon as its log has a configuration that names it, including a joint one (Raft §6).
 *
 * <p>Defect: such a replica refuses to vote until it has the final configuration, also after a restart. Its leader needs that vote from the moment
 * at which it has appended the final configuration. So if the leader steps down before it has sent that entry, a group of two never
 * elects another. Ratis 3.3.1 · Upstream: RATIS-1912 mends only the joint phase · Test: {@code JoiningVoterTest}
 *
 * <p>Thread-safe.
 */
public final class JoiningVoter {
    private static final String REASON = "its configuration names it as a voter";
    private static final Class<?> SERVER = RatisInternals.type("RaftServerImpl");
    private static final Method SET_ROLE = RatisInternals.method(SERVER, "setRole", RaftPeerRole.class, Object.class);
    private static final Method ROLE = RatisInternals.method(SERVER, "getRole");
    private static final Method START_TIMER =
            RatisInternals.method(ROLE.getReturnType(), "startFollowerState", SERVER, Object.class);

    private JoiningVoter() {}

    /** Makes the replica a running follower if it is a voter of its latest configuration. Call it before a vote, on a group that is fully opened. */
    public static void promote(RaftServer.Division replica) {
        // A replica that has joined is a listener. One that was restarted meanwhile has not finished starting.
        if (!replica.getInfo().isListener() && replica.getInfo().getLifeCycleState() != LifeCycle.State.STARTING) {
            return;
        }
        synchronized (replica) {
            if (!RatisCandidate.hasVote(replica)) {
                return;
            }
            if (replica.getInfo().isListener()) {
                RatisInternals.invoke(SET_ROLE, replica, RaftPeerRole.FOLLOWER, REASON);
            } else if (((LifeCycle) RatisInternals.get(replica, "lifeCycle"))
                    .compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING)) {
                RatisInternals.invoke(START_TIMER, RatisInternals.query(ROLE, replica), replica, REASON);
            }
        }
    }
}
