package io.raftlog.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The callers that keep committing offsets without a member. Such a commit looks like a reset, but a consumer with {@code
 * assign} sends one every few seconds. So only a digest of its event is kept, and its repetitions share one line a day.
 *
 * <p>Not thread-safe.
 */
final class RepeatedCommits {
    static final Duration LINE_INTERVAL = Duration.ofDays(1);

    /** A commit after a pause of this length gets a line of its own. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    /** More consumers than a node has connections for. They take 10 MB. */
    private static final int MAX_COMMITTERS = 100_000;

    private static final class Committer {
        final String principal;
        long lastLineMs;
        long lastCommitMs;
        /** The commits since the last line. */
        long count;

        Committer(String principal, long nowMs) {
            this.principal = principal;
            this.lastLineMs = nowMs;
            this.lastCommitMs = nowMs;
        }
    }

    private final Map<UUID, Committer> committers = new HashMap<>();

    /** The hash is cryptographic, because a collision would hide a reset. */
    static UUID key(String event) {
        try {
            var digest = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(event.getBytes(UTF_8)));
            return new UUID(digest.getLong(), digest.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** Adds a caller whose commit has got a line. */
    void add(UUID key, String principal, Instant now) {
        if (committers.size() < MAX_COMMITTERS) {
            committers.put(key, new Committer(principal, now.toEpochMilli()));
        }
    }

    /** Counts a commit. Returns the number of commits that need a line now, usually 0; empty if the caller is unknown. */
    OptionalLong repeat(UUID key, Instant now) {
        Committer committer = committers.get(key);
        if (committer == null) {
            return OptionalLong.empty();
        }
        committer.lastCommitMs = now.toEpochMilli();
        committer.count++;
        if (Math.abs(committer.lastCommitMs - committer.lastLineMs) < LINE_INTERVAL.toMillis()) {
            return OptionalLong.of(0);
        }
        long due = committer.count;
        committer.count = 0;
        committer.lastLineMs = committer.lastCommitMs;
        return OptionalLong.of(due);
    }

    /** Removes the idle callers. Returns the number of their commits that no line has yet, by principal. */
    Map<String, Long> expire(Instant now) {
        Map<String, Long> counts = new TreeMap<>();
        committers.values().removeIf(committer -> {
            boolean idle = Duration.between(Instant.ofEpochMilli(committer.lastCommitMs), now)
                            .abs()
                            .compareTo(IDLE_TIMEOUT)
                    >= 0;
            if (idle && committer.count > 0) {
                counts.merge(committer.principal, committer.count, Long::sum);
            }
            return idle;
        });
        return counts;
    }

    boolean isEmpty() {
        return committers.isEmpty();
    }
}
