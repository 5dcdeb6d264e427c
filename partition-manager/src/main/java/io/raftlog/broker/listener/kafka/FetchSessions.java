package io.raftlog.broker.listener.kafka;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * The fetch sessions of all clients (KIP-227). A client for which there is no room gets none, and names all its partitions
 * each time.
 *
 * <p>Thread-safe.
 */
final class FetchSessions {
    /** Kafka's {@code min.incremental.fetch.session.eviction.ms}. */
    static final Duration KEPT_FOR = Duration.ofMinutes(2);

    /** A session, or why there is none: the client then begins a new one. */
    sealed interface Begun permits FetchSession, Refused {}

    record Refused(Errors error) implements Begun {}

    private record Kept(FetchSession session, long sinceNanos) {}

    private final int mostPartitions;
    private final RandomGenerator random;
    private final LongSupplier nanoTime;
    /** By id, the one used last at the end. */
    private final Map<Integer, Kept> kept = new LinkedHashMap<>();

    private int partitions;

    /**
     * @param mostPartitions of all sessions together
     * @param random makes ids
     * @param nanoTime as {@link System#nanoTime}
     */
    FetchSessions(int mostPartitions, RandomGenerator random, LongSupplier nanoTime) {
        this.mostPartitions = mostPartitions;
        this.random = random;
        this.nanoTime = nanoTime;
    }

    /**
     * The session of a client's request, with what the request changes. One without a session gets one of its own for itself
     * alone.
     *
     * @param byTopicId whether the request names topics by id
     */
    synchronized Begun begin(FetchRequestData request, boolean byTopicId) {
        FetchMetadata asked = new FetchMetadata(request.sessionId(), request.sessionEpoch());
        Kept earlier = kept.get(asked.sessionId());
        FetchSession session;
        if (asked.isFull()) {
            session = new FetchSession(newId(), byTopicId);
        } else {
            Errors error = earlier == null
                    ? Errors.FETCH_SESSION_ID_NOT_FOUND
                    : earlier.session().check(asked.epoch(), byTopicId);
            if (earlier == null || error != Errors.NONE) {
                return new Refused(error);
            }
            session = earlier.session();
        }
        if (earlier != null) {
            remove(earlier.session());
        }
        session.update(request);
        if (!asked.isFull() && session.size() == 0) {
            // A session without partitions ends. What the request names is served without one.
            session = new FetchSession(newId(), byTopicId);
            session.update(request);
        } else if (asked.epoch() != FetchMetadata.FINAL_EPOCH && makeRoom(weight(session))) {
            kept.put(session.id(), new Kept(session, nanoTime.getAsLong()));
            partitions += weight(session);
        }
        return session;
    }

    /** What the client has to name in its next request; 0 if the session has ended. */
    synchronized int idOf(FetchSession session) {
        Kept known = kept.get(session.id());
        return known != null && known.session() == session ? session.id() : FetchMetadata.INVALID_SESSION_ID;
    }

    private int newId() {
        int id = random.nextInt(1, Integer.MAX_VALUE);
        return kept.containsKey(id) ? newId() : id;
    }

    private void remove(FetchSession session) {
        kept.remove(session.id());
        partitions -= weight(session);
    }

    /** A session without partitions takes memory, too. */
    private static int weight(FetchSession session) {
        return Math.max(1, session.size());
    }

    /** Ends sessions that have not been used for long, if that helps. */
    private boolean makeRoom(int more) {
        while (partitions + more > mostPartitions) {
            Optional<Kept> oldest = kept.values().stream()
                    .findFirst()
                    .filter(one -> nanoTime.getAsLong() - one.sinceNanos() > KEPT_FOR.toNanos());
            if (oldest.isEmpty()) {
                return false;
            }
            remove(oldest.get().session());
        }
        return true;
    }
}
