package io.raftlog.raft.transport;

import io.raftlog.raft.RemoteGroupState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Encodes and answers the query for a node's replica of a Raft group. */
final class GroupProbe {
    private static final int GROUP_ID_BYTES = 2 * Long.BYTES;

    /** The response is one byte, an index into this list. */
    private static final List<RemoteGroupState> STATES =
            List.of(RemoteGroupState.ABSENT, RemoteGroupState.EMPTY, RemoteGroupState.WRITTEN, RemoteGroupState.CLOSED);

    private GroupProbe() {}

    static ByteString request(UUID groupId) {
        return ByteString.copyFrom(ByteBuffer.allocate(GROUP_ID_BYTES)
                .putLong(groupId.getMostSignificantBits())
                .putLong(groupId.getLeastSignificantBits())
                .flip());
    }

    static ByteString response(RaftServer server, Predicate<UUID> hasFiles, ByteString request) throws IOException {
        if (request.size() != GROUP_ID_BYTES) {
            throw new IOException("invalid group id of " + request.size() + " bytes");
        }
        ByteBuffer id = request.asReadOnlyByteBuffer();
        var groupId = new UUID(id.getLong(), id.getLong());
        RemoteGroupState state = at(server, RaftGroupId.valueOf(groupId));
        if (state == RemoteGroupState.ABSENT && hasFiles.test(groupId)) {
            state = RemoteGroupState.CLOSED;
        }
        return ByteString.copyFrom(new byte[] {(byte) STATES.indexOf(state)});
    }

    /** A replica that is still being opened is absent. */
    static RemoteGroupState at(RaftServer server, RaftGroupId groupId) {
        try {
            RaftServer.Division division = server.getDivision(groupId);
            RaftLog log = division.getRaftLog();
            if (!division.getInfo().isAlive()) {
                return RemoteGroupState.ABSENT;
            }
            return log.getLastEntryTermIndex() == null ? RemoteGroupState.EMPTY : RemoteGroupState.WRITTEN;
        } catch (IOException | IllegalStateException notOpen) {
            return RemoteGroupState.ABSENT;
        }
    }

    static RemoteGroupState read(ByteString response) throws IOException {
        if (response.size() != 1 || Byte.toUnsignedInt(response.byteAt(0)) >= STATES.size()) {
            throw new IOException("malformed response to a probe: " + response.size() + " bytes");
        }
        return STATES.get(response.byteAt(0));
    }
}
