package io.raftlog.raft.transport;

/** The type of a frame. The ids are part of the wire protocol and must not change. */
enum FrameKind {
    /** A frame type introduced by a newer version. The call fails, but the connection stays open. */
    UNKNOWN(0),
    APPEND(1),
    VOTE(2),
    INSTALL_SNAPSHOT(3),
    START_ELECTION(4),
    READ_INDEX(5),
    PROPOSE(6),
    /** A call of a {@link io.raftlog.raft.PeerPort} method. */
    CALL(7),
    PROBE(8),
    HEARTBEAT(9),
    /** Exchanges the {@link Handshake} of both nodes. The first call on every connection. */
    IDENTIFY(10),
    /** Dedicates the connection to a stream of a {@link io.raftlog.raft.PeerPort} method. */
    STREAM(11),
    /** A message of a stream, in either direction. */
    MESSAGE(12),
    /** The reply to a call. */
    REPLY(64),
    /** A call has failed; the payload is the reason, in UTF-8. The call may still take effect. */
    FAILED(65);

    private static final FrameKind[] ALL = values();

    private final int id;

    FrameKind(int id) {
        this.id = id;
    }

    byte id() {
        return (byte) id;
    }

    static FrameKind ofId(int id) {
        for (FrameKind kind : ALL) {
            if (kind.id == id) {
                return kind;
            }
        }
        return UNKNOWN;
    }
}
