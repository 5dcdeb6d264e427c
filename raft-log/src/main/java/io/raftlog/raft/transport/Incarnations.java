package io.raftlog.raft.transport;

import io.raftlog.model.NodeAddress;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/**
 * Tells a restarted node from a second process with its identity, such as a cloned machine. Both have the same files, so only
 * the address can decide: a node is the process that responds at its Raft address. Each process has a random
 * <i>incarnation</i>. When a caller names a new one, this node asks the process at that node's address for its own.
 *
 * <p>An incarnation travels as the call id of an {@link FrameKind#IDENTIFY} frame.
 *
 * <p>Thread-safe.
 */
final class Incarnations {
    /** The call id that asks for the receiver's incarnation, which is then the call id of the reply. */
    static final long QUERY = -1;

    /** Lower call ids are not incarnations. */
    private static final long MIN = 1L << 32;

    private final long own = new SecureRandom().nextLong(MIN, Long.MAX_VALUE);

    /** The latest incarnation of each node that was admitted. */
    private final Map<Integer, Long> admitted = new ConcurrentHashMap<>();

    /** The process that responds at a node's address. */
    record Holder(NodeAddress address, long incarnation) {}

    long own() {
        return own;
    }

    /** Returns the call id of the reply to a handshake. */
    long replyTo(long call) {
        return call == QUERY ? own : call;
    }

    /**
     * Returns the address at which another process than the caller responds as the node; empty if the caller is admitted. The
     * response is later than the caller's handshake, so a process that has ended before the caller began is never a rival.
     *
     * @param holders asks a node's address, and may block
     */
    Optional<NodeAddress> rivalOf(int nodeId, long claimed, IntFunction<Optional<Holder>> holders) {
        if (claimed < MIN || claimed == own || admitted.getOrDefault(nodeId, 0L) == claimed) {
            return Optional.empty();
        }
        Optional<NodeAddress> rival = holders.apply(nodeId)
                .filter(holder -> holder.incarnation() != claimed)
                .map(Holder::address);
        if (rival.isEmpty()) {
            admitted.put(nodeId, claimed);
        }
        return rival;
    }
}
