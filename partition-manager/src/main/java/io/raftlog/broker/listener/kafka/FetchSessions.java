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
 * The cache of fetch sessions (KIP-227). If it is full, a new client gets no session and sends full requests.
 *
 * <p>Thread-safe.
 */
final class FetchSessions {
    /** Kafka's {@code min.incremental.fetch.session.eviction.ms}. */
    static final Duration EVICTION_TIME = Duration.ofMinutes(2);

    /**
     * A session with more weight (roughly, more partitions) than this is not cached. Even a small incremental fetch on
     * such a session would occupy a network thread for too long.
     */
    static final int MAX_WEIGHT = 8_192;

    /** The result of a session lookup: a session, or an error that makes the client create a new session. */
    sealed interface Lookup permits FetchSession, Refused {}

    record Refused(Errors error) implements Lookup {}

    private record Entry(FetchSession session, String principal, long lastUsedNanos) {}

    private final int maxPartitions;
    private final RandomGenerator random;
    private final LongSupplier nanoTime;
    /** The sessions by id, least recently used first. */
    private final Map<Integer, Entry> cache = new LinkedHashMap<>();

    private int partitions;

    /**
     * @param maxPartitions the maximum number of partitions in all sessions together
     * @param random generates session ids
     */
    FetchSessions(int maxPartitions, RandomGenerator random, LongSupplier nanoTime) {
        this.maxPartitions = maxPartitions;
        this.random = random;
        this.nanoTime = nanoTime;
    }

    /**
     * Finds or creates the session of a request, and applies the request's changes. A sessionless request gets a
     * temporary session.
     *
     * @param principal the caller. A session of another principal counts as unknown, because its id can be guessed
     * @param byTopicId whether the request names topics by id
     */
    synchronized Lookup begin(String principal, FetchRequestData request, boolean byTopicId) {
        FetchMetadata metadata = new FetchMetadata(request.sessionId(), request.sessionEpoch());
        Entry cached = cache.get(metadata.sessionId());
        Entry earlier = cached != null && cached.principal().equals(principal) ? cached : null;
        FetchSession session;
        if (metadata.isFull()) {
            session = new FetchSession(newId(), byTopicId);
        } else {
            Errors error = earlier == null
                    ? Errors.FETCH_SESSION_ID_NOT_FOUND
                    : earlier.session().check(metadata.epoch(), byTopicId);
            if (earlier == null || error != Errors.NONE) {
                return new Refused(error);
            }
            session = earlier.session();
        }
        if (earlier != null) {
            remove(earlier.session());
        }
        session.update(request);
        if (!metadata.isFull() && session.size() == 0) {
            // The request has removed the session's last partition. Close the session, and serve the request with a
            // temporary one that is not cached.
            session = new FetchSession(newId(), byTopicId);
            session.update(request);
        } else if (metadata.epoch() != FetchMetadata.FINAL_EPOCH
                && session.weight() <= MAX_WEIGHT
                && evictFor(session.weight())) {
            cache.put(session.id(), new Entry(session, principal, nanoTime.getAsLong()));
            partitions += session.weight();
        }
        return session;
    }

    /** The session id for the response; 0 if the session is not cached. */
    synchronized int idOf(FetchSession session) {
        Entry known = cache.get(session.id());
        return known != null && known.session() == session ? session.id() : FetchMetadata.INVALID_SESSION_ID;
    }

    /** The total weight of all cached sessions. It estimates their memory, with one partition as the unit. */
    synchronized int partitions() {
        return partitions;
    }

    private int newId() {
        int id = random.nextInt(1, Integer.MAX_VALUE);
        return cache.containsKey(id) ? newId() : id;
    }

    private void remove(FetchSession session) {
        cache.remove(session.id());
        partitions -= session.weight();
    }

    /** Evicts idle sessions to make room. Returns whether there is enough room afterwards. */
    private boolean evictFor(int needed) {
        while (partitions + needed > maxPartitions) {
            Optional<Entry> oldest = cache.values().stream()
                    .findFirst()
                    .filter(entry -> nanoTime.getAsLong() - entry.lastUsedNanos() > EVICTION_TIME.toNanos());
            if (oldest.isEmpty()) {
                return false;
            }
            remove(oldest.get().session());
        }
        return true;
    }
}
