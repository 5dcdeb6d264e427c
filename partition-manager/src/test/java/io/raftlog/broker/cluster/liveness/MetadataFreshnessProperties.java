package io.raftlog.broker.cluster.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class MetadataFreshnessProperties {
    static final int STAYS_BEHIND_AT = 50;

    private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 5);
    private final AtomicLong own = new AtomicLong();

    private MetadataFreshness freshness(long version) {
        own.set(version);
        return new MetadataFreshness(own::get, nanos::get);
    }

    @Property
    void theReportedAgeNeverExceedsTheReplicationLag(
            @ForAll @Size(max = 100) List<@IntRange(max = 100) Integer> reported,
            @ForAll @IntRange(max = 5) int lagSeconds) {
        MetadataFreshness freshness = freshness(0);
        for (int second = 0; second < reported.size() + lagSeconds; second++) {
            if (second < reported.size()) {
                freshness.onHeartbeat(1 + second % 2, reported.get(second));
            }
            if (second >= lagSeconds) {
                own.accumulateAndGet(reported.get(second - lagSeconds), Math::max);
            }
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());

            freshness.lag().ifPresent(lag -> {
                assertThat(lag.age()).isLessThanOrEqualTo(Duration.ofSeconds(lagSeconds));
                assertThat(lag.ownVersion()).isLessThan(lag.otherVersion());
            });
        }
        assertThat(freshness.lag()).isEmpty();
    }

    @Property
    void theAgeOfAStaleCopyCountsFromTheFirstVersionThatItLacks(
            @ForAll @Size(max = 20) List<@IntRange(max = STAYS_BEHIND_AT) Integer> before,
            @ForAll @Size(min = 1, max = 20) List<@IntRange(min = STAYS_BEHIND_AT + 1, max = 100) Integer> after) {
        MetadataFreshness freshness = freshness(STAYS_BEHIND_AT);
        for (int version : before) {
            freshness.onHeartbeat(1, version);
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }
        assertThat(freshness.lag()).isEmpty();

        for (int version : after) {
            freshness.onHeartbeat(2, version);
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }

        assertThat(freshness.lag())
                .contains(
                        new MetadataFreshness.Lag(STAYS_BEHIND_AT, after.get(0), 2, Duration.ofSeconds(after.size())));
    }
}
