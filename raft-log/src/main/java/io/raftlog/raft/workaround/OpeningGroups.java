package io.raftlog.raft.workaround;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.ProtoUtils;

/**
 * Tracks the groups that are being added to the running server, so that incoming RPCs for them can be rejected.
 *
 * <p>Defect: if an RPC makes a replica a follower before its group has started, the group never starts until the
 * process is restarted.
 * Ratis 3.3.0 · Upstream: RATIS-2149 and RATIS-2172 for similar cases, none found for this one · Test:
 * {@code OpeningGroupsTest}
 *
 * <p>Thread-safe.
 */
public final class OpeningGroups {
    private final Set<RaftGroupId> opening = ConcurrentHashMap.newKeySet();

    public void begin(RaftGroupId group) {
        opening.add(group);
    }

    public void end(RaftGroupId group) {
        opening.remove(group);
    }

    /** Throws if the group is still being opened; the sender retries. */
    public void check(RaftRpcRequestProto call) throws IOException {
        if (!opening.isEmpty()) {
            RaftGroupId group = ProtoUtils.toRaftGroupId(call.getRaftGroupId());
            if (contains(group)) {
                throw new IOException(group + " is still being opened");
            }
        }
    }

    public boolean contains(RaftGroupId group) {
        return opening.contains(group);
    }
}
