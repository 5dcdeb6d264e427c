package io.raftlog.raft;

import io.raftlog.model.NodeAddress;
import io.raftlog.tier.TestPorts;
import java.util.List;
import java.util.stream.IntStream;

/** Creates group members that listen on free loopback ports. */
public final class LoopbackMembers {
    private LoopbackMembers() {}

    /** Creates {@code count} members, with node ids starting at 1. */
    public static List<RaftMember> of(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(nodeId -> new RaftMember(nodeId, new NodeAddress("127.0.0.1", TestPorts.next())))
                .toList();
    }

    public static RaftMember alone() {
        return of(1).get(0);
    }
}
