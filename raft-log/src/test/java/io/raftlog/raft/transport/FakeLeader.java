package io.raftlog.raft.transport;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

/** A stub of a group's leader on node 1, which tracks the voters and the calls sent to each follower. */
public final class FakeLeader {
    private static final int OWN_ID = 1;

    private Members members;

    public final RaftServer.Division division = stub(
            RaftServer.Division.class,
            Map.of(
                    "getId", () -> peerId(OWN_ID),
                    "getMemberId",
                            () -> RaftGroupMemberId.valueOf(peerId(OWN_ID), RaftGroupId.valueOf(new UUID(17, 42))),
                    "getRaftConf", () -> members));

    public FakeLeader(Set<Integer> voters) {
        this(voters, Set.of());
    }

    /** @param former the old voters, if a membership change is in progress */
    public FakeLeader(Set<Integer> voters, Set<Integer> former) {
        this.members = new Members(peers(voters), peers(former));
    }

    Sender sender(int nodeId) {
        return new Sender(nodeId);
    }

    /** A stub of the log appender for one follower. Calls are numbered from 0. */
    final class Sender {
        private long nextCall;
        private int triggeredHeartbeats;

        private final LogAppender appender;

        private Sender(int nodeId) {
            this.appender = stub(
                    LogAppender.class,
                    Map.of(
                            "getFollowerId", () -> peerId(nodeId),
                            "getCallId", () -> nextCall,
                            "getServer", () -> division,
                            "triggerHeartbeat", () -> triggeredHeartbeats++));
        }

        LogAppender appender() {
            return appender;
        }

        /** Simulates sending a call, and returns its id. */
        long send() {
            return nextCall++;
        }

        long nextCall() {
            return nextCall;
        }

        int triggeredHeartbeats() {
            return triggeredHeartbeats;
        }
    }

    private record Members(List<RaftPeer> current, List<RaftPeer> previous) implements RaftConfiguration {
        @Override
        public Collection<RaftPeer> getCurrentPeers(RaftPeerRole role) {
            return current;
        }

        @Override
        public Collection<RaftPeer> getPreviousPeers(RaftPeerRole role) {
            return previous;
        }

        @Override
        public Collection<RaftPeer> getAllPeers(RaftPeerRole role) {
            List<RaftPeer> all = new ArrayList<>(current);
            all.addAll(previous);
            return all;
        }

        @Override
        public RaftPeer getPeer(RaftPeerId id, RaftPeerRole... roles) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long getLogEntryIndex() {
            return 0;
        }
    }

    private static List<RaftPeer> peers(Set<Integer> nodeIds) {
        return nodeIds.stream()
                .map(nodeId -> RaftPeer.newBuilder().setId(peerId(nodeId)).build())
                .toList();
    }

    private static RaftPeerId peerId(int nodeId) {
        return RaftPeerId.valueOf("n" + nodeId);
    }

    /** Creates a stub of a Ratis interface that implements only the named methods. */
    @SuppressWarnings("ReferenceEquality") // It implements equals.
    private static <T> T stub(Class<T> type, Map<String, Supplier<?>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> switch (method.getName()) {
                    case "equals" -> proxy == args[0];
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "toString" -> type.getSimpleName();
                    default ->
                        method.getReturnType() == void.class
                                ? run(implementation(methods, method))
                                : implementation(methods, method).get();
                }));
    }

    private static @Nullable Object run(Supplier<?> action) {
        var _ = action.get();
        return null;
    }

    private static Supplier<?> implementation(Map<String, Supplier<?>> methods, Method method) {
        return Optional.ofNullable(methods.get(method.getName()))
                .orElseThrow(() -> new UnsupportedOperationException(method.toString()));
    }
}
