package io.raftlog.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.MemoryPool.Lease;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Drives a pool with simulated requests. The test triggers the pool's periodic stall checks itself, so it needs no
 * clock.
 */
class MemoryPoolProperties {
    private static final int MIB = 1 << 20;
    private static final int CAPACITY = 16 * MIB;
    private static final int HEADROOM = 4 * MIB;
    private static final int LARGEST = 20 * MIB;

    private static final class Simulation {
        final Queue<Runnable> checks = new ArrayDeque<>();
        final MemoryPool pool = new MemoryPool(CAPACITY, HEADROOM, checks::add);

        void check(int times) {
            for (int i = 0; i < times && !checks.isEmpty(); i++) {
                checks.remove().run();
            }
        }

        /** Starts a request whose first {@code received} bytes have arrived. */
        Request request(Object owner, int received, int total) {
            var request = new Request(pool, owner, total);
            request.receive(received);
            return request;
        }
    }

    private static final class Request {
        final Lease lease;
        final int total;
        int received;
        boolean waiting;
        boolean evicted;
        boolean ended;

        Request(MemoryPool pool, Object owner, int total) {
            this.total = total;
            this.lease = pool.lease(owner, this::evict);
        }

        private void evict() {
            evicted = true;
            end();
        }

        void receive(int bytes) {
            received = Math.min(total, received + bytes);
            lease.progress(bytes);
            waiting = !lease.reserve(received, total, () -> waiting = false);
        }

        void end() {
            ended = true;
            lease.release();
        }
    }

    /**
     * Some callers stall for good, at any point. The other callers send a quarter of their request between two of the
     * pool's stall checks.
     */
    @Property(tries = 100, seed = "1")
    void theBoundHoldsAndEveryCallerThatKeepsSendingIsServed(@ForAll long seed) {
        var random = new Random(seed);
        var simulation = new Simulation();
        List<Request> all = new ArrayList<>();
        List<Request> honest = new ArrayList<>();

        for (int round = 0; round < 30 || honest.stream().anyMatch(request -> !request.ended); round++) {
            assertThat(round).as("rounds").isLessThan(2_000);
            for (int i = 0; round < 30 && i < 4; i++) {
                int total = 1 + random.nextInt(LARGEST >> random.nextInt(12));
                boolean stalls = random.nextBoolean();
                all.add(simulation.request(random.nextInt(3), 1 + (stalls ? random.nextInt(total) : 0), total));
                if (!stalls) {
                    honest.add(all.get(all.size() - 1));
                }
            }
            for (Request request : honest) {
                if (!request.ended && !request.waiting && request.received == request.total) {
                    request.end();
                } else if (!request.ended && !request.waiting) {
                    request.receive(request.total / 4 + 1);
                }
                assertThat(simulation.pool.usedBytes()).isLessThanOrEqualTo(CAPACITY + LARGEST);
            }
            simulation.check(1);

            assertThat(simulation.pool.usedBytes())
                    .isEqualTo(all.stream()
                            .mapToLong(request -> request.lease.bytes())
                            .sum());
            assertThat(all)
                    .allMatch(request -> request.ended || request.waiting || request.lease.bytes() >= request.received);
        }

        assertThat(honest).noneMatch(request -> request.evicted);
        all.forEach(Request::end);
        assertThat(simulation.pool.usedBytes()).isZero();
        assertThat(simulation.pool.usage().waiting()).isZero();
        simulation.check(100);
        assertThat(simulation.checks).as("an idle pool schedules nothing").isEmpty();
    }

    @Property(tries = 100, seed = "2")
    void largeRequestsOfOneOwnerDelayNeitherSmallOnesNorAnotherOwner(@ForAll long seed) {
        var random = new Random(seed);
        var simulation = new Simulation();
        for (int i = 0; i < 100; i++) {
            int total = MIB + random.nextInt(LARGEST - MIB);
            simulation.request("flood", MIB + random.nextInt(total), total);
        }

        Request small = simulation.request("flood", MemoryPool.SMALL_BYTES, MemoryPool.SMALL_BYTES);
        Request other = simulation.request("other", CAPACITY / 16, CAPACITY / 16);

        assertThat(small.waiting).isFalse();
        assertThat(other.waiting).isFalse();
    }

    @Example
    void theOwnerThatHoldsLeastIsServedFirstHoweverManyWait() {
        var simulation = new Simulation();
        for (int i = 0; i < 1_000; i++) {
            simulation.request("flood", MIB, MIB);
        }
        Request other = simulation.request("other", 4 * MIB, 4 * MIB);
        boolean waited = other.waiting;

        simulation.check(MemoryPool.STALL_CHECKS + 1);

        assertThat(waited).isTrue();
        assertThat(other.waiting).isFalse();
    }

    @Example
    void onlyStalledLeasesAreEvictedAndOnlyForOthers() {
        var simulation = new Simulation();
        Request pinned = simulation.request("a", 5 * MIB, 5 * MIB);
        pinned.lease.pin();
        Request dripping = simulation.request("a", 5 * MIB, 5 * MIB);
        Request slow = simulation.request("a", MIB, MIB);
        assertThat(simulation.checks).isEmpty();

        assertThat(simulation.pool.lease("b").tryAcquire(5 * MIB)).isFalse();
        for (int i = 0; i <= MemoryPool.STALL_CHECKS; i++) {
            assertThat(dripping.evicted).isFalse();
            dripping.lease.progress(1_000);
            simulation.check(1);
        }

        assertThat(dripping.evicted).isTrue();
        assertThat(pinned.evicted).isFalse();
        assertThat(slow.evicted).as("holds less than a quarter").isFalse();
    }

    @Property(tries = 50, seed = "4")
    void aCallerThatCannotWaitGetsAnyAmountWhenItRetries(@ForAll long seed) {
        var random = new Random(seed);
        var simulation = new Simulation();
        for (int stalled = random.nextInt(20); stalled >= 0; stalled--) {
            int total = 1 + random.nextInt(2 * MIB);
            simulation.request("stalled", total, total);
        }
        Lease fetch = simulation.pool.lease("reader");
        int bytes = 1 + random.nextInt(LARGEST);

        for (int attempt = 0; !fetch.tryAcquire(bytes); attempt++) {
            assertThat(attempt).as("attempts").isLessThan(100);
            simulation.check(1);
        }
    }

    @Property(tries = 50, seed = "3")
    void bytesThatCannotWaitEvictTheOldestLeasesOfTheLargestOwner(@ForAll long seed) {
        var random = new Random(seed);
        var simulation = new Simulation();
        Request modest = simulation.request("modest", MIB, MIB);
        List<Request> flood = new ArrayList<>();

        for (int i = 0; i < 200; i++) {
            flood.add(new Request(simulation.pool, "flood", 0));
            flood.get(i).lease.resize(1 + random.nextInt(MIB));
            assertThat(simulation.pool.usedBytes()).isLessThanOrEqualTo(CAPACITY + HEADROOM);
        }

        assertThat(modest.evicted).isFalse();
        assertThat(flood).extracting(request -> !request.evicted).isSorted().endsWith(true);
    }
}
