package io.raftlog.raft.transport;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** The state of a node's replica of a Raft group. The ids are part of the wire protocol and must not change. */
public enum GroupPresence {
    /** The node has no replica, or is still opening it. */
    ABSENT(0),
    /** The group is open, and its Raft log has never had an entry. */
    EMPTY(1),
    /** The group is open, and its Raft log has had entries. */
    WRITTEN(2);

    private static final int GROUP_ID_BYTES = 2 * Long.BYTES;
    private static final GroupPresence[] ALL = values();

    private final byte id;

    GroupPresence(int id) {
        this.id = (byte) id;
    }

    static ByteString request(UUID groupId) {
        return ByteString.copyFrom(ByteBuffer.allocate(GROUP_ID_BYTES)
                .putLong(groupId.getMostSignificantBits())
                .putLong(groupId.getLeastSignificantBits())
                .flip());
    }

    static ByteString response(RaftServer server, ByteString request) throws IOException {
        if (request.size() != GROUP_ID_BYTES) {
            throw new IOException("invalid group id of " + request.size() + " bytes");
        }
        ByteBuffer id = request.asReadOnlyByteBuffer();
        GroupPresence presence = at(server, RaftGroupId.valueOf(new UUID(id.getLong(), id.getLong())));
        return ByteString.copyFrom(new byte[] {presence.id});
    }

    static GroupPresence at(RaftServer server, RaftGroupId groupId) {
        try {
            return of(server.getDivision(groupId));
        } catch (IOException | IllegalStateException notOpen) {
            return ABSENT;
        }
    }

    /** Throws {@link IllegalStateException} until the group's log is open. */
    private static GroupPresence of(RaftServer.Division division) {
        RaftLog log = division.getRaftLog();
        if (!division.getInfo().isAlive()) {
            return ABSENT;
        }
        return log.getLastEntryTermIndex() == null ? EMPTY : WRITTEN;
    }

    static GroupPresence read(ByteString response) throws IOException {
        for (GroupPresence presence : ALL) {
            if (response.size() == 1 && response.byteAt(0) == presence.id) {
                return presence;
            }
        }
        throw new IOException("malformed response to a probe: " + response.size() + " bytes");
    }
}
