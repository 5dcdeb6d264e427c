package io.raftlog.raft.transport;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.workaround.NewReplicaVotes;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/** Makes Ratis use {@link PeerTransport}. The class is public because Ratis instantiates it by name. */
public final class PeerRpcType implements RpcType {
    /**
     * @param bind address on which this node accepts connections from other nodes
     * @param routes maps another node's address to the address that this node connects to
     * @param loops serve the connections
     * @param activity learns of the events that Ratis has no callback for: a replica forgets its leader, because it has
     *     become a candidate or handled a vote request; the leader asks for an election; a heartbeat resets a timer
     * @param timeout time without a reply after which a connection is closed; also the timeout for a vote
     * @param heartbeatInterval the interval between coalesced heartbeats
     * @param hasFiles whether this node has a replica of a group, even one that is not open
     */
    public record Settings(
            InetSocketAddress bind,
            NodeBudgets budgets,
            PeerRoutes routes,
            Duration timeout,
            Duration heartbeatInterval,
            ProposalHandler proposals,
            EventLoops loops,
            GroupActivity activity,
            OwnedReplicas replicas,
            NewReplicaVotes newReplicas,
            Predicate<UUID> hasFiles,
            ClusterNodes nodes) {
        private static final String KEY = Settings.class.getName();

        public Parameters asParameters() {
            var parameters = new Parameters();
            parameters.put(KEY, this, Settings.class);
            return parameters;
        }
    }

    @Override
    public String name() {
        return PeerRpcType.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters.getNonNull(Settings.KEY, Settings.class));
    }

    private final class Factory implements ServerFactory {
        private final Settings settings;

        Factory(Settings settings) {
            this.settings = settings;
        }

        @Override
        public RpcType getRpcType() {
            return PeerRpcType.this;
        }

        @Override
        public RaftServerRpc newRaftServerRpc(RaftServer server) {
            return new PeerTransport(PeerRpcType.this, settings, server);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            return new PipelinedLogAppender(server, state, follower);
        }
    }
}
