package io.raftlog.raft.workaround;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.util.LifeCycle;

/**
 * Lets a new member vote as soon as its log has a configuration that names it, including a joint one (Raft §6).
 *
 * <p>Defect: such a replica refuses to vote until it has the final configuration, also after a restart. Its leader needs that vote from the moment
 * at which it has appended the final configuration. So if the leader steps down before it has sent that entry, a group of two never
 * elects another. Ratis 3.3.1 · Upstream: RATIS-1912 mends only the joint phase · Test: {@code JoiningVoterTest}
 *
 * <p>Confined to the replica's strand.
 */
public final class JoiningVoter {
    private static final String REASON = "its configuration names it as a voter";

    private JoiningVoter() {}

    /** Makes the replica a running follower if it is a voter of its latest configuration. Call it before a vote, on a group that is fully opened. */
    public static void promote(RaftServer.Division replica) {
        // A replica that has joined is a listener. One that was restarted meanwhile has not finished starting.
        if (!replica.getInfo().isListener() && replica.getInfo().getLifeCycleState() != LifeCycle.State.STARTING) {
            return;
        }
        if (!RatisCandidate.hasVote(replica)) {
            return;
        }
        var server = (RaftServerImpl) replica;
        if (replica.getInfo().isListener()) {
            server.setRole(RaftPeerRole.FOLLOWER, REASON);
        } else if (server.lifeCycle.compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING)) {
            server.getRole().startFollowerState(server, REASON);
        }
    }
}
