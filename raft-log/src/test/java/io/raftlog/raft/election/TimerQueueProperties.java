package io.raftlog.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class TimerQueueProperties {
    private static final Duration TIMEOUT = Duration.ofNanos(10);

    @Property(tries = 100)
    void exactlyTheTimersThatWereNotResetWithinTheTimeoutAreDue(@ForAll long seed) {
        var random = new Random(seed);
        var now = new AtomicLong(Long.MAX_VALUE - 50);
        var queue = new TimerQueue(TIMEOUT, now::get);
        Map<UUID, Long> resetAt = new HashMap<>();

        for (int step = 0; step < 200; step++) {
            var group = new UUID(0, random.nextInt(6));
            switch (random.nextInt(4)) {
                case 0 -> assertThat(queue.add(group)).isEqualTo(resetAt.putIfAbsent(group, now.get()) == null);
                case 1 -> {
                    queue.reset(group);
                    resetAt.replace(group, now.get());
                }
                case 2 -> {
                    queue.remove(group);
                    resetAt.remove(group);
                }
                default -> now.addAndGet(random.nextInt(7));
            }

            assertThat(queue.due())
                    .containsExactlyInAnyOrderElementsOf(resetAt.keySet().stream()
                            .filter(timer -> now.get() - resetAt.getOrDefault(timer, 0L) >= TIMEOUT.toNanos())
                            .toList());
        }
    }
}
