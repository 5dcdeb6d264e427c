package io.raftlog.broker.storage;

import com.sun.management.UnixOperatingSystemMXBean;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.lang.management.ManagementFactory;

/**
 * The limit of open files of this process, and how many replicas it allows. Without free descriptors a node can write
 * to none of its replicas. A topic is created on all nodes at the same time, so all of them would reach their limits
 * together.
 *
 * <p>Immutable.
 *
 * @param max the limit for files, sockets and libraries together
 * @param open how many are open now
 */
public record OpenFileLimit(long max, long open) {
    /** Descriptors reserved for a node without replicas, plus the same number for client connections. */
    private static final int RESERVED = 160;

    /** The partition log (opened twice, for zero-copy sends), the Raft log, the durable mark and the lock. */
    private static final int PER_IDLE_REPLICA = 5;

    /** One more descriptor leaves room for a second segment. */
    private static final int PER_REPLICA = PER_IDLE_REPLICA + 1;

    public static OpenFileLimit now() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? new OpenFileLimit(unix.getMaxFileDescriptorCount(), unix.getOpenFileDescriptorCount())
                : new OpenFileLimit(Long.MAX_VALUE, 0);
    }

    /**
     * How many replicas this node can hold; at least one, so that a node with a very low limit can still be tried out.
     */
    public int replicas() {
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, (max - RESERVED) / PER_REPLICA));
    }

    /**
     * Refuses to start a node that cannot open all its replicas. Without free descriptors not even classes can be
     * loaded, so later errors would not show the cause.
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

    /** Throws if opening one more replica could leave the open replicas without free descriptors. */
    public void requireRoomForReplica() throws IOException {
        if (max - open < 4 * PER_REPLICA) {
            throw new IOException("this process has " + open + " files open and may have " + max
                    + ": raise the limit (ulimit -n, or LimitNOFILE= of its systemd unit) and start the node again");
        }
    }
}
