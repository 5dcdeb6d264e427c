package io.raftlog.tools.proxy;

import java.time.Duration;

/**
 * The simulated network condition of one direction of a link.
 *
 * <p>Immutable.
 *
 * @param delay the delay of every byte
 * @param jitter the maximum random additional delay; the order of bytes does not change
 */
public record LinkCondition(LinkState state, Duration delay, Duration jitter) {
    public static final LinkCondition NORMAL = new LinkCondition(LinkState.OPEN, Duration.ZERO, Duration.ZERO);
    public static final LinkCondition HELD = new LinkCondition(LinkState.HELD, Duration.ZERO, Duration.ZERO);
    public static final LinkCondition DROPPED = new LinkCondition(LinkState.DROPPED, Duration.ZERO, Duration.ZERO);

    public LinkCondition {
        if (delay.isNegative() || jitter.isNegative()) {
            throw new IllegalArgumentException("delay and jitter must not be negative");
        }
    }

    public static LinkCondition slow(Duration delay, Duration jitter) {
        return new LinkCondition(LinkState.OPEN, delay, jitter);
    }
}
