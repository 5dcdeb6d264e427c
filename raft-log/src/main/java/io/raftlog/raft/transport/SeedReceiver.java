package io.raftlog.raft.transport;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** A Ratis state machine that stores the members with a seed, because the seed replaces the entries that name them. */
public interface SeedReceiver {
    /** Called before each snapshot request, in the same step, with the configuration that the replica will use after it. */
    void expectSeed(LogEntryProto members);
}
