package io.raftlog.broker.storage;

import com.sun.management.UnixOperatingSystemMXBean;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.lang.management.ManagementFactory;

/**
 * The file descriptor limit of this process, and its division between replicas and connections. A node that runs out of
 * descriptors cannot write to any replica, and a large new topic would exhaust them on all nodes at once.
 *
 * <p>Immutable.
 *
 * @param max the limit for files, sockets and libraries together
 * @param open how many are open now
 */
public record OpenFileLimit(long max, long open) {
    /** The descriptors reserved for the node itself: libraries, the metadata, and connections to other nodes. */
    private static final int RESERVED = 80;

    private static final int MIN_SOCKETS = 80;

    /**
     * The file descriptors of an idle replica. The partition log has two, one of them for zero-copy sends. The durable
     * mark and the lock file have one each, and one more is open while the Raft log or the vote is saved.
     */
    private static final int PER_IDLE_REPLICA = 5;

    /** The descriptors budgeted per replica, including one for the cache of sealed segments. */
    private static final int PER_REPLICA = PER_IDLE_REPLICA + 1;

    private static final int PER_SEGMENT = 2;

    /** Caps the open sealed segments, because each open file also takes about 500 bytes of heap. */
    private static final int MAX_SEALED_SEGMENTS = 2_048;

    public static OpenFileLimit now() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? new OpenFileLimit(unix.getMaxFileDescriptorCount(), unix.getOpenFileDescriptorCount())
                : new OpenFileLimit(Long.MAX_VALUE, 0);
    }

    /**
     * Returns how many replicas the limit allows. The result is at least one, so that a node with a very low limit is
     * still usable for testing.
     */
    public int replicas() {
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, (max - RESERVED - sockets()) / PER_REPLICA));
    }

    /**
     * Returns how many sealed segments may stay open in the file cache while they are not being read. The limit is for
     * the whole node.
     */
    public int sealedSegments() {
        return Math.min(MAX_SEALED_SEGMENTS, Math.max(1, replicas() / PER_SEGMENT));
    }

    /**
     * Returns how many connections all ports together may accept. The descriptors for these connections are not
     * available to replicas.
     */
    public int sockets() {
        return (int) Math.min(Integer.MAX_VALUE, Math.max(MIN_SOCKETS, max / 4));
    }

    /**
     * Throws if the limit is too low to open all replicas. This is checked at startup, because a JVM without free
     * descriptors cannot even load classes, and the resulting errors hide the cause.
     */
    public void requireRoomFor(int replicas) throws NodeStartException {
        long needed = (long) replicas * PER_IDLE_REPLICA;
        if (needed > max - open) {
            throw new NodeStartException(
                    ErrorCode.TOO_MANY_OPEN_FILES,
                    "the node holds " + replicas + " replicas, which need " + needed + " open files; its process has "
                            + open + " already and may have " + max,
                    HaltNote.MORE_FILES);
        }
    }

    boolean hasRoomForReplica() {
        return max - open >= 4 * PER_REPLICA;
    }

    OpenFileLimit plusReplica() {
        return new OpenFileLimit(max, open + PER_REPLICA);
    }

    /** Throws if opening one more replica could leave the open replicas without free descriptors. */
    void requireRoomForReplica() throws IOException {
        if (!hasRoomForReplica()) {
            throw new IOException("this process has " + open + " files open and may have " + max
                    + ": raise the limit (ulimit -n, or LimitNOFILE= of its systemd unit) and start the node again");
        }
    }
}
