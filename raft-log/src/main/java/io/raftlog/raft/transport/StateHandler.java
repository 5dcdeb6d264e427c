package io.raftlog.raft.transport;

import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Handles requests of other nodes for the state of a group. */
@FunctionalInterface
public interface StateHandler {
    /** May block. */
    ByteString handle(ByteString request);
}
