package io.raftlog.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.SlotPool.Slot;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares a pool with a simple model, which sorts a list to choose each eviction victim. */
class SlotPoolProperties {
    private static final int LIMIT = 16;
    private static final int PER_ADDRESS = 8;
    private static final int STEP_NANOS = 100_000_000;
    private static final long SECOND_NANOS = 1_000_000_000;

    private static final class Model {
        InetAddress address = InetAddress.getLoopbackAddress();
        Optional<Slot> slot = Optional.empty();
        long admission;
        long activeAt;
        boolean used;
        boolean busy;
    }

    @Property(tries = 100, seed = "1")
    void aNewcomerEvictsTheSlotThatTheRulesName(@ForAll long seed) throws UnknownHostException {
        var random = new Random(seed);
        var now = new AtomicLong();
        var pool = new SlotPool("connections", LIMIT, PER_ADDRESS, now::get);
        List<Model> open = new ArrayList<>();
        long admissions = 0;

        for (int step = 0; step < 300; step++) {
            now.addAndGet(1 + random.nextInt(STEP_NANOS));
            int action = open.isEmpty() ? 0 : random.nextInt(10);
            if (action < 4) {
                var next = new Model();
                next.address =
                        InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) random.nextInt(1 + random.nextInt(6))});
                Optional<Model> expected = victim(open, next.address, admissions, now.get());
                boolean refused = expected.isEmpty() && count(open, next.address) == PER_ADDRESS;
                List<Model> before = new ArrayList<>(open);

                next.slot = pool.admit(next.address, () -> {
                    open.remove(next);
                    next.slot.orElseThrow().release();
                });

                before.removeAll(open);
                assertThat(before).isEqualTo(expected.stream().toList());
                assertThat(next.slot.isEmpty()).isEqualTo(refused);
                if (!refused) {
                    next.admission = ++admissions;
                    next.activeAt = now.get();
                    open.add(next);
                }
            } else if (action < 9) {
                Model active = open.get(random.nextInt(open.size()));
                active.used = true;
                active.busy = random.nextInt(4) > 0;
                active.activeAt = now.get();
                active.slot.orElseThrow().markActive(active.busy);
            } else {
                open.remove(random.nextInt(open.size())).slot.orElseThrow().release();
            }
            assertThat(pool.usage().open()).isEqualTo(open.size()).isLessThanOrEqualTo(LIMIT);
            assertThat(pool.closing()).isZero();
        }
    }

    private static Optional<Model> victim(List<Model> open, InetAddress newcomer, long admissions, long now) {
        boolean addressIsFull = count(open, newcomer) == PER_ADDRESS;
        List<Model> scope = open.stream()
                .filter(slot -> !addressIsFull || slot.address.equals(newcomer))
                .toList();
        Predicate<Model> isNew = slot -> unusedAfter(scope, slot) < LIMIT / 8
                && (admissions - slot.admission < LIMIT / 8 || now - slot.activeAt < SECOND_NANOS);
        return scope.stream()
                .filter(slot -> addressIsFull ? !slot.busy : open.size() == LIMIT)
                .min(Comparator.<Model, Boolean>comparing(slot -> slot.used || isNew.test(slot))
                        .thenComparingLong(slot -> -count(open, slot.address))
                        .thenComparing(slot -> slot.busy || (!slot.used && isNew.test(slot)))
                        .thenComparingLong(slot -> slot.activeAt));
    }

    private static long unusedAfter(List<Model> open, Model slot) {
        return open.stream()
                .filter(other -> !other.used && other.admission > slot.admission)
                .count();
    }

    @Example
    void aUserWithManyAddressesEvictsOnlyItselfAndNotTheUsersBehindAProxy() throws UnknownHostException {
        var pool = new SlotPool("connections", LIMIT, LIMIT, () -> 0);
        var evicted = new AtomicBoolean();
        List<Object> owners = new ArrayList<>();
        for (int user = 0; user < LIMIT / 2; user++) {
            Slot slot = pool.admit(InetAddress.getLoopbackAddress(), () -> evicted.set(true))
                    .orElseThrow();
            slot.assignTo("User:" + user);
            slot.markActive(false);
            owners.add(slot.owner());
        }

        for (int i = 0; i < 10 * LIMIT; i++) {
            Slot slot = pool.admit(InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) i}), () -> {})
                    .orElseThrow();
            slot.assignTo("User:flooder");
            slot.markActive(true);
            owners.add(slot.owner());
        }

        assertThat(evicted).isFalse();
        assertThat(owners.stream().distinct()).hasSize(LIMIT / 2 + 1);
    }

    /** For example, a flood of metrics scrapes must not evict the connection of a health probe. */
    @Example
    void aFloodOfCompleteRequestsDoesNotEvictANewcomerOfAnotherAddress() throws UnknownHostException {
        var pool = new SlotPool("connections", LIMIT, LIMIT, () -> 0);
        InetAddress flooder = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
        var evicted = new AtomicBoolean();
        pool.admit(InetAddress.getLoopbackAddress(), () -> evicted.set(true));

        for (int i = 0; i < 100 * LIMIT; i++) {
            pool.admit(flooder, () -> {}).orElseThrow().markActive(true);
        }

        assertThat(evicted).isFalse();
    }

    /** In a large pool, one ranking selects several victims. Their order must not outlast what it was based on. */
    @Property(tries = 20, seed = "1")
    void aLargePoolEvictsTheSlotThatWasInactiveForLongest(@ForAll long seed, @ForAll boolean limitsAddress) {
        int size = 8 * SlotPool.SLOTS_PER_VICTIM;
        var random = new Random(seed);
        var now = new AtomicLong();
        var pool = new SlotPool(
                "connections", limitsAddress ? 2 * size : size, limitsAddress ? size : 2 * size, now::incrementAndGet);
        List<Slot> byActivity = new ArrayList<>();
        for (int step = 0; step < 4 * size; step++) {
            int action = byActivity.size() < size ? 0 : random.nextInt(4);
            if (action < 2) {
                Slot expected = byActivity.size() == size ? byActivity.get(0) : null;
                var slot = new AtomicReference<Slot>();
                slot.set(pool.admit(InetAddress.getLoopbackAddress(), () -> byActivity.remove(slot.get()))
                        .orElseThrow());
                assertThat(byActivity).doesNotContain(expected).hasSizeLessThan(size);
                Slot admitted = Objects.requireNonNull(slot.get());
                admitted.markActive(false);
                byActivity.add(admitted);
            } else if (action == 2) {
                Slot active = byActivity.remove(random.nextInt(8));
                active.markActive(false);
                byActivity.add(active);
            } else {
                byActivity.remove(random.nextInt(8)).release();
            }
        }
    }

    @Property(tries = 20, seed = "1")
    void aLargePoolEvictsOnlyFromALargestOwner(@ForAll long seed) throws UnknownHostException {
        int size = 8 * SlotPool.SLOTS_PER_VICTIM;
        var random = new Random(seed);
        var pool = new SlotPool("connections", size, size + 1, () -> 0);
        int[] open = new int[size / 4];
        for (int step = 0; step < 3 * size; step++) {
            int host = random.nextInt(step < 2 * size ? open.length : 2);
            pool.admit(InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) host}), () -> {
                        assertThat(open[host])
                                .isEqualTo(Arrays.stream(open).max().orElseThrow());
                        open[host]--;
                    })
                    .orElseThrow()
                    .markActive(random.nextBoolean());
            open[host]++;
        }
    }

    @Example
    void anOwnerThatHasShrunkIsEvictedBeforeSmallerOnes() throws UnknownHostException {
        aLargePoolEvictsOnlyFromALargestOwner(21);
    }

    @Example
    void anOldRankingDoesNotEvictABusySlotAfterAnotherHasBecomeIdle() {
        int size = 8 * SlotPool.SLOTS_PER_VICTIM;
        var now = new AtomicLong();
        var pool = new SlotPool("connections", size, 2 * size, now::get);
        List<Slot> slots = new ArrayList<>();
        List<Integer> evicted = new ArrayList<>();
        for (int i = 0; i <= size; i++) {
            int number = i;
            slots.add(pool.admit(InetAddress.getLoopbackAddress(), () -> evicted.add(number))
                    .orElseThrow());
            slots.get(i).markActive(true);
        }
        slots.get(size / 2).markActive(false);
        now.addAndGet(SECOND_NANOS);

        pool.admit(InetAddress.getLoopbackAddress(), () -> {});

        assertThat(evicted).containsExactly(0, size / 2);
    }

    private static long count(List<Model> open, InetAddress address) {
        return open.stream().filter(slot -> slot.address.equals(address)).count();
    }
}
