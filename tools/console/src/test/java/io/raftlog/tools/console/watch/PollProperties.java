package io.raftlog.tools.console.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class PollProperties {
    @Property
    void theCacheHasTheResponseToTheLatestCallThatHasCompleted(@ForAll("orders") List<Integer> order) {
        List<CompletableFuture<Integer>> calls = new ArrayList<>();
        var poll = new Poll<>(() -> calls.get(calls.size() - 1), Duration.ZERO, InstantSource.fixed(Instant.EPOCH));
        List<CompletableFuture<Integer>> results = new ArrayList<>();
        while (calls.size() < order.size()) {
            calls.add(new CompletableFuture<>());
            results.add(poll.fetch());
        }

        int latest = 0;
        for (int call : order) {
            calls.get(call).complete(call);
            latest = Math.max(latest, call);

            assertThat(results.get(call)).isCompletedWithValue(call);
            assertThat(poll.last().value()).contains(latest);
        }
    }

    @Provide
    Arbitrary<List<Integer>> orders() {
        return Arbitraries.shuffle(0, 1, 2, 3);
    }

    @Example
    void aSlowCallIsSharedAndAFastOneIsNot() {
        var now = new AtomicReference<>(Instant.EPOCH);
        List<CompletableFuture<String>> calls = new ArrayList<>();
        var poll = new Poll<String>(
                () -> {
                    calls.add(new CompletableFuture<>());
                    return calls.get(calls.size() - 1);
                },
                Duration.ZERO,
                now::get);
        Duration slow = Duration.ofSeconds(1);

        poll.fetchUnlessSlow(slow);
        poll.fetchUnlessSlow(slow);
        now.set(Instant.EPOCH.plus(slow));
        CompletableFuture<String> shared = poll.fetchUnlessSlow(slow);

        assertThat(calls).hasSize(2);
        calls.get(1).complete("second");
        assertThat(shared).isCompletedWithValue("second");
    }
}
