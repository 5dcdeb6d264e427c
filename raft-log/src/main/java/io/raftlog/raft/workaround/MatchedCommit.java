package io.raftlog.raft.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Ensures that a follower commits only entries that an append has shown to match the leader's (Raft, figure 2).
 *
 * <p>Defect: an append without a previous entry is taken to follow entry 0, although it precedes it. So the follower
 * commits one entry too many, which may be a deposed leader's, and then refuses the leader's entry at that index forever.
 * Ratis 3.3.1 · Upstream: caused by RATIS-1161 · Test: {@code HostilePeersTest}
 */
public final class MatchedCommit {
    private MatchedCommit() {}

    /** Returns the append with a commit index that is at most its last entry, if it has no previous entry. */
    public static AppendEntriesRequestProto limit(AppendEntriesRequestProto append) {
        if (append.hasPreviousLog()) {
            return append;
        }
        int count = append.getEntriesCount();
        long matched = count == 0
                ? RaftLog.INVALID_LOG_INDEX
                : append.getEntries(count - 1).getIndex();
        return append.toBuilder()
                .setLeaderCommit(Math.min(append.getLeaderCommit(), matched))
                .build();
    }
}
