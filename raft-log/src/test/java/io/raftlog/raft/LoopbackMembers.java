package io.raftlog.raft;

import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Creates group members that listen on free loopback ports. */
public final class LoopbackMembers {
    private LoopbackMembers() {}

    /** Creates {@code count} members, with node ids starting at 1. */
    public static List<RaftMember> of(int count) {
        List<ServerSocket> held = new ArrayList<>();
        List<RaftMember> members = new ArrayList<>();
        try {
            // Keep all sockets open until every port is chosen, so that the ports differ.
            for (int nodeId = 1; nodeId <= count; nodeId++) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                held.add(socket);
                members.add(new RaftMember(nodeId, new NodeAddress("127.0.0.1", socket.getLocalPort())));
            }
            for (ServerSocket socket : held) {
                socket.close();
            }
            return members;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static RaftMember alone() {
        return of(1).get(0);
    }
}
