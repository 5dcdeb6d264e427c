package io.raftlog.client.internal.queue;

import io.raftlog.client.HandlerOptions;
import io.raftlog.client.StartFrom;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/**
 * The settings of a queue's worker.
 *
 * <p>Immutable.
 *
 * @param maxWait how long a node may hold a request while it has no records
 * @param progressTimeout a record's lock is renewed for this long
 */
public record WorkerSettings(
        String queue,
        UUID memberId,
        Set<String> topics,
        StartFrom start,
        Duration maxWait,
        Duration progressTimeout,
        HandlerOptions handling) {}
