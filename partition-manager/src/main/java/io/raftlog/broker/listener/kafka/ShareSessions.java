package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.QueueWorker;
import io.raftlog.model.PartitionId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/**
 * The share sessions of one listener (KIP-932). A session remembers the partitions of a share consumer, and belongs to its
 * connection: Kafka's consumer opens a new one after it reconnects. So no other user can reach it.
 *
 * <p>Thread-safe. A session is used by one request at a time, because a connection runs its requests in order.
 */
final class ShareSessions {
    /** Kafka's consumer has one session on a connection. */
    private static final int MAX_PER_CONNECTION = 8;

    /** The estimated heap of a session, without its ids, and of a partition in it. */
    private static final int SESSION_BYTES = 256;

    private static final int PARTITION_BYTES = 96;

    /** The budget of a connection covers this much, so one user's large sessions lock nobody out. */
    private static final int FREE_BYTES = 2 << 10;

    record Key(String principal, String groupId, String memberId) {}

    static final class Session {
        final QueueWorker worker;

        /** The partitions to fetch from. */
        final Set<PartitionId> fetched = new LinkedHashSet<>();

        /** The partitions in which the worker may hold records. */
        final Set<PartitionId> used = new HashSet<>();

        private int nextEpoch = 1;

        private Session(QueueWorker worker) {
            this.worker = worker;
        }

        private long bytes() {
            return SESSION_BYTES
                    + 4L * (worker.queue().length() + worker.id().length())
                    + (long) PARTITION_BYTES * (fetched.size() + used.size());
        }
    }

    private static final class Connection {
        final Map<Key, Session> sessions = new LinkedHashMap<>();
        long chargedBytes;
    }

    private final Map<String, Connection> connections = new HashMap<>();
    private final long capacity;
    private final Function<Session, CompletableFuture<?>> release;
    private long bytes;

    /** @param release releases the records of a session that has ended */
    ShareSessions(long capacity, Function<Session, CompletableFuture<?>> release) {
        this.capacity = capacity;
        this.release = release;
    }

    /** Opens a session in place of the member's earlier one, whose records the member keeps. */
    synchronized Session open(String connectionId, Key key, QueueWorker worker) {
        Map<Key, Session> sessions = connections.computeIfAbsent(connectionId, id -> new Connection()).sessions;
        var session = new Session(worker);
        Optional.ofNullable(sessions.remove(key)).ifPresent(earlier -> session.used.addAll(earlier.used));
        sessions.put(key, session);
        if (sessions.size() > MAX_PER_CONNECTION) {
            close(connectionId, sessions.keySet().iterator().next());
        }
        return session;
    }

    /** Returns the session that a request continues, or ends if its epoch is -1. Throws Kafka's error otherwise. */
    synchronized Session resume(String connectionId, Key key, int epoch) {
        Connection connection = connections.get(connectionId);
        Session session = connection == null ? null : connection.sessions.get(key);
        if (session == null) {
            throw Errors.SHARE_SESSION_NOT_FOUND.exception();
        }
        if (epoch != ShareRequestMetadata.FINAL_EPOCH) {
            if (epoch != session.nextEpoch) {
                throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
            }
            session.nextEpoch = ShareRequestMetadata.nextEpoch(epoch);
        }
        return session;
    }

    /** Accounts for a session that has grown. Closes it and throws if there is no room. */
    synchronized void charge(String connectionId, Key key) {
        if (recount(connectionId) > 0 && bytes > capacity) {
            close(connectionId, key);
            throw Errors.SHARE_SESSION_LIMIT_REACHED.exception(
                    "the share sessions of this node have used up their heap; raise it, or subscribe to fewer partitions");
        }
    }

    /** Returns by how much the connection's charge has grown. */
    private long recount(String connectionId) {
        Connection connection = Objects.requireNonNull(connections.get(connectionId));
        long charged = Math.max(
                0,
                connection.sessions.values().stream().mapToLong(Session::bytes).sum() - FREE_BYTES);
        long growth = charged - connection.chargedBytes;
        bytes += growth;
        connection.chargedBytes = charged;
        return growth;
    }

    /** Completes when the session's records are released. */
    synchronized CompletableFuture<?> close(String connectionId, Key key) {
        Connection connection = connections.get(connectionId);
        Session session = connection == null ? null : connection.sessions.remove(key);
        if (session == null) {
            return CompletableFuture.completedFuture(null);
        }
        recount(connectionId);
        return release.apply(session);
    }

    synchronized void onDisconnect(String connectionId) {
        Connection connection = connections.remove(connectionId);
        if (connection != null) {
            bytes -= connection.chargedBytes;
            for (Session session : connection.sessions.values()) {
                var _ = release.apply(session);
            }
        }
    }
}
