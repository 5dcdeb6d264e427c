package io.raftlog.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.DefaultEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

class StrandProperties {
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final long NEVER = TimeUnit.HOURS.toNanos(1);
    private static final int STEPS = 60;

    private enum Kind {
        PLAIN,
        FORKED,
        /** Awaits a future that only the next step completes. */
        AWAITS_NEXT_STEP,
        AWAITS_DONE_FUTURE,
        /** Awaits a future that nothing completes. */
        TIMES_OUT
    }

    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final AtomicInteger running = new AtomicInteger();
    private DefaultEventLoop loop;
    private Strand strand;

    @BeforeTry
    void start() {
        failures.clear();
        loop = new DefaultEventLoop();
        strand = new Strand("test", loop, step -> {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                failures.add(e);
            }
        });
    }

    @AfterTry
    void endLoop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    void stepsBeginInOrderAndNeverOverlapAlsoIfTheLoopEnds(@ForAll long seed) {
        var random = new Random(seed);
        int loopEndsAt = random.nextInt(2 * STEPS);
        List<Integer> begun = new CopyOnWriteArrayList<>();
        List<CompletableFuture<Void>> ends = new ArrayList<>();
        var begins = IntStream.rangeClosed(0, STEPS)
                .mapToObj(_ -> new CompletableFuture<Void>())
                .toList();

        for (int i = 0; i < STEPS; i++) {
            int number = i;
            Kind kind = i == STEPS - 1 ? Kind.PLAIN : Kind.values()[random.nextInt(Kind.values().length)];
            var end = new CompletableFuture<Void>();
            ends.add(end);
            strand.execute(() -> kind != Kind.PLAIN, () -> {
                alone(() -> begun.add(number));
                begins.get(number).complete(null);
                if (Strand.isForked() != (kind != Kind.PLAIN) || (Strand.isForked() && loop.inEventLoop())) {
                    failures.add(new AssertionError("a " + kind + " step ran on " + Thread.currentThread()));
                }
                switch (kind) {
                    case PLAIN, FORKED -> {}
                    case AWAITS_NEXT_STEP -> Strand.await(begins.get(number + 1), NEVER);
                    case AWAITS_DONE_FUTURE -> Strand.await(begins.get(number), NEVER);
                    case TIMES_OUT -> Strand.await(new CompletableFuture<>(), 50_000);
                }
                alone(() -> {});
                end.complete(null);
            });
            if (i == loopEndsAt) {
                endLoop();
            }
        }

        assertThat(CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new)))
                .as("all steps end")
                .succeedsWithin(DEADLINE);
        assertThat(failures).isEmpty();
        assertThat(begun).isEqualTo(IntStream.range(0, STEPS).boxed().toList());
    }

    @SuppressWarnings("ThreadPriorityCheck") // The yield only makes an overlap likelier.
    private void alone(Runnable work) {
        if (running.incrementAndGet() != 1) {
            failures.add(new AssertionError("two steps overlap"));
        }
        Thread.yield();
        work.run();
        running.decrementAndGet();
    }

    @Example
    void aForkedStepHoldsItsStrandButNotItsLoop() {
        var begun = new CompletableFuture<Void>();
        var release = new CompletableFuture<Void>();
        strand.fork(() -> {
            begun.complete(null);
            release.join();
        });
        var next = CompletableFuture.runAsync(() -> {}, strand);

        try {
            assertThat(begun).succeedsWithin(DEADLINE);
            long position = strand.position();
            assertThat(loop.submit(() -> {})).succeedsWithin(DEADLINE);
            assertThat(next).as("the step after a forked one").isNotDone();
            assertThat(strand.position()).isNotNegative().isEqualTo(position);
        } finally {
            release.complete(null);
        }

        assertThat(next).succeedsWithin(DEADLINE);
    }

    @Example
    void aStrandThatIsNeverIdleLetsTheTimersOfItsLoopRun() {
        var fired = new CompletableFuture<Void>();
        strand.execute(() -> {
            var _ = loop.schedule(() -> fired.complete(null), 0, TimeUnit.SECONDS);
            repeatUntil(fired);
        });

        try {
            assertThat(fired).succeedsWithin(DEADLINE);
        } finally {
            fired.complete(null);
        }
    }

    private void repeatUntil(CompletableFuture<Void> end) {
        if (!end.isDone()) {
            strand.execute(() -> repeatUntil(end));
        }
    }

    @Example
    void aLongQueueIsFinishedAlthoughTheLoopEndsBetweenTwoTurns() {
        var last = new CompletableFuture<Void>();

        strand.execute(() -> {
            IntStream.range(0, 1_000).forEach(_ -> strand.execute(() -> {}));
            strand.execute(() -> last.complete(null));
            endLoop();
        });

        assertThat(last).succeedsWithin(DEADLINE);
    }
}
