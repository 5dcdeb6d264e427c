package io.raftlog.raft.transport;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/** A Ratis state machine that checks a leader's entries before they enter the Raft log. */
public interface AppendValidator {
    /**
     * Called for each request that names an entry, after {@link RaftMessages} has checked it and after the group's earlier
     * requests have entered the Raft log.
     *
     * @throws InvalidMessageException if the replica could not write or apply an entry
     */
    void validate(AppendEntriesRequestProto request) throws IOException;
}
