package io.raftlog.raft.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Runs real Raft hosts under one seeded scheduler; see {@link Schedule} and {@link Safety}. */
class RaftSimulationTest {
    private static final int PRINTED_STEPS = Integer.getInteger("raftlog.simulation.steps", 100);

    private static Method schedule;

    private final Map<String, Long> coverage = new TreeMap<>();

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        schedule = new SimulationLoader()
                .loadClass(Schedule.class.getName())
                .getMethod("run", long.class, Map.class, List.class);
    }

    @Test
    void fixedSchedulesAreSafeAndLive() throws ReflectiveOperationException {
        checkFirst(3);

        assertThat(coverage).containsKeys(Coverage.PROPOSAL.name(), Coverage.READ.name());
    }

    @Test
    @Slow("takes ten seconds")
    void aHundredSchedulesReachEachKindOfEvent() throws ReflectiveOperationException {
        checkFirst(100);

        assertReachedAll();
    }

    /** These must catch each of the mutants {@code M45}. */
    @Test
    @LongRunning("takes minutes")
    void manyFixedSchedulesAreSafeAndLive() throws ReflectiveOperationException {
        checkFirst(3_000);

        assertReachedAll();
    }

    private void checkFirst(int seeds) throws ReflectiveOperationException {
        for (long seed = 1; seed <= seeds; seed++) {
            check(seed);
        }
    }

    private void assertReachedAll() {
        assertThat(coverage)
                .containsKeys(Stream.of(Coverage.values()).map(Coverage::name).toArray(String[]::new));
    }

    @Test
    void aSeedRepeatsItsRun() throws ReflectiveOperationException {
        List<String> first = traceOf(1);

        assertThat(traceOf(1)).hasSizeGreaterThan(100).isEqualTo(first);
    }

    /** Begins with {@code -Draftlog.seed}, and runs at least that schedule. */
    @Test
    @LongRunning("searches for -Draftlog.search.seconds, ten minutes by default")
    void randomSchedulesAreSafeAndLive() throws ReflectiveOperationException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("raftlog.search.seconds", 600));
        long first = Long.getLong("raftlog.seed", new Random().nextInt(1_000_000_000));
        Duration before = cpuTime();
        long count = 0;
        do {
            check(first + count++);
        } while (System.nanoTime() - end < 0);

        System.out.printf(
                "%d schedules from seed %d, %d us of CPU time each: %s%n",
                count, first, cpuTime().minus(before).toNanos() / 1_000 / count, coverage);
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private void check(long seed) throws ReflectiveOperationException {
        Throwable violation = run(seed, null);
        if (violation != null) {
            List<String> trace = traceOf(seed);
            throw new AssertionError(
                    "seed %d: %s%nThe last steps:%n%s%nRepeat it with -Draftlog.seed=%d -Draftlog.search.seconds=0"
                            .formatted(
                                    seed,
                                    violation,
                                    String.join(
                                            "\n",
                                            trace.subList(Math.max(0, trace.size() - PRINTED_STEPS), trace.size())),
                                    seed),
                    violation);
        }
    }

    private List<String> traceOf(long seed) throws ReflectiveOperationException {
        List<String> trace = new ArrayList<>();
        run(seed, trace);
        return trace;
    }

    private @Nullable Throwable run(long seed, @Nullable List<String> trace) throws ReflectiveOperationException {
        return (Throwable) schedule.invoke(null, seed, coverage, trace);
    }
}
