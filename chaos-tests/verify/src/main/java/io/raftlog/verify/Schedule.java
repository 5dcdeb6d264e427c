package io.raftlog.verify;

import io.raftlog.fault.FaultKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;

/**
 * An endless series of random faults from a seed. Each round contains every kind once, in random order, so that a short
 * run covers as many kinds as possible. One in three is combined with a second fault on the same node, if one of the
 * other kinds allows it.
 *
 * <p>Confined to one thread.
 */
public final class Schedule implements Iterator<PlannedFault> {
    private static final int MOST_ACKS = 150;
    private static final int MOST_PAUSE_MS = 1_500;
    private static final int LEAST_HOLD_MS = 1_000;
    private static final int MOST_HOLD_MS = 6_000;
    private static final int ONE_OVERLAPS_IN = 3;
    private static final int MOST_LONGER_MS = 3_000;
    private static final List<FaultTarget> AIMS = List.of(
            FaultTarget.LEADER, FaultTarget.LEADER, FaultTarget.FOLLOWER, FaultTarget.METADATA_LEADER, FaultTarget.ANY);

    private final List<FaultKind> kinds;
    private final Random chance;
    private final List<FaultKind> round = new ArrayList<>();

    public Schedule(Collection<FaultKind> kinds, long seed) {
        // Sorted, so that the caller's order does not matter.
        this.kinds = List.copyOf(new TreeSet<>(kinds));
        if (this.kinds.isEmpty()) {
            throw new IllegalArgumentException("a schedule without faults");
        }
        this.chance = new Random(seed);
    }

    @Override
    public boolean hasNext() {
        return true;
    }

    @Override
    public PlannedFault next() {
        if (round.isEmpty()) {
            round.addAll(kinds);
            Collections.shuffle(round, chance);
        }
        PlannedFault planned = new PlannedFault(
                round.remove(round.size() - 1),
                AIMS.get(chance.nextInt(AIMS.size())),
                chance.nextInt(MOST_ACKS),
                Duration.ofMillis(chance.nextInt(MOST_PAUSE_MS)),
                Duration.ofMillis(LEAST_HOLD_MS + chance.nextInt(MOST_HOLD_MS - LEAST_HOLD_MS)),
                chance.nextLong());
        return chance.nextInt(ONE_OVERLAPS_IN) == 0
                ? overlap(planned).map(planned::overlappedBy).orElse(planned)
                : planned;
    }

    /** Of one of the selected kinds; empty if none can be combined with the fault. */
    private Optional<Overlap> overlap(PlannedFault planned) {
        List<FaultKind> possible = kinds.stream()
                .filter(Overlap.possibleWith(planned.kind())::contains)
                .toList();
        if (possible.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Overlap(
                possible.get(chance.nextInt(possible.size())),
                Duration.ofMillis(chance.nextInt((int) planned.hold().toMillis())),
                Duration.ofMillis(chance.nextInt(MOST_LONGER_MS)),
                chance.nextBoolean(),
                chance.nextLong()));
    }
}
