package io.raftlog.broker.runtime;

import java.util.HashMap;
import java.util.Map;

/**
 * How scarce a node's heap for producer state is. Followers store what their leaders admit, so each node announces
 * this in its heartbeats.
 *
 * <p>Immutable.
 *
 * @param eviction from 0, where idle producers are kept until they expire, to 1, where they are kept only for the retry
 *     window
 * @param throttled the holders that have exceeded their share, each with the bytes that it may still add
 */
public record ProducerPressure(double eviction, Map<String, Long> throttled) {
    public static final ProducerPressure NONE = new ProducerPressure(0, Map.of());

    public ProducerPressure {
        throttled = Map.copyOf(throttled);
    }

    /** Returns the pressure that protects both nodes. */
    public ProducerPressure max(ProducerPressure other) {
        Map<String, Long> both = new HashMap<>(throttled);
        other.throttled.forEach((holder, room) -> both.merge(holder, room, Math::min));
        return new ProducerPressure(Math.max(eviction, other.eviction), both);
    }
}
