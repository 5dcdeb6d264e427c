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
import java.util.Set;
import java.util.TreeSet;

/**
 * An endless series of random faults from a seed. Each round contains every kind once, in random order, so that a short
 * run covers as many kinds as possible. One fault in three is combined with a second fault on the same node, if one of
 * the enabled kinds may overlap it. Two of three others get a second fault on another node, on the same condition.
 *
 * <p>Confined to one thread.
 */
public final class FaultSchedule implements Iterator<PlannedFault> {
    private static final int MAX_ACKS = 150;
    private static final int MAX_PAUSE_MS = 1_500;
    private static final int MIN_HOLD_MS = 1_000;
    private static final int MAX_HOLD_MS = 6_000;
    /** A {@code STARVE} fault lasts this many times as long as other faults, because queues need time to build up. */
    private static final int STARVATION_FACTOR = 6;

    private static final int OVERLAP_ONE_IN = 3;
    private static final int MAX_LONGER_MS = 3_000;
    private static final List<FaultTarget> TARGETS = List.of(
            FaultTarget.LEADER, FaultTarget.LEADER, FaultTarget.FOLLOWER, FaultTarget.METADATA_LEADER, FaultTarget.ANY);

    private final List<FaultKind> kinds;
    private final Random random;
    private final List<FaultKind> round = new ArrayList<>();

    public FaultSchedule(Collection<FaultKind> kinds, long seed) {
        // Sort the kinds, so that the schedule depends only on the seed and not on the order in which the kinds were
        // given.
        this.kinds = List.copyOf(new TreeSet<>(kinds));
        if (this.kinds.isEmpty()) {
            throw new IllegalArgumentException("a schedule needs at least one kind of fault");
        }
        this.random = new Random(seed);
    }

    @Override
    public boolean hasNext() {
        return true;
    }

    @Override
    public PlannedFault next() {
        if (round.isEmpty()) {
            round.addAll(kinds);
            Collections.shuffle(round, random);
        }
        FaultKind kind = round.removeLast();
        PlannedFault planned = new PlannedFault(
                kind,
                TARGETS.get(random.nextInt(TARGETS.size())),
                random.nextInt(MAX_ACKS),
                Duration.ofMillis(random.nextInt(MAX_PAUSE_MS)),
                Duration.ofMillis(MIN_HOLD_MS + random.nextInt(MAX_HOLD_MS - MIN_HOLD_MS))
                        .multipliedBy(kind == FaultKind.STARVE ? STARVATION_FACTOR : 1),
                random.nextLong());
        Overlap.Scope scope = Overlap.Scope.SAME_NODE;
        if (random.nextInt(OVERLAP_ONE_IN) != 0) {
            if (random.nextInt(OVERLAP_ONE_IN) == 0) {
                return planned;
            }
            scope = random.nextBoolean() ? Overlap.Scope.OTHER_NODE : Overlap.Scope.LAST_COPY;
        }
        return overlap(planned, scope).map(planned::overlappedBy).orElse(planned);
    }

    /**
     * Returns a random second fault to overlap the planned one, or empty if none of the enabled kinds may overlap it.
     */
    private Optional<Overlap> overlap(PlannedFault planned, Overlap.Scope scope) {
        Set<FaultKind> allowed = scope == Overlap.Scope.SAME_NODE
                ? Overlap.possibleWith(planned.kind())
                : Overlap.possibleBeside(planned.kind());
        List<FaultKind> possible = kinds.stream().filter(allowed::contains).toList();
        if (possible.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Overlap(
                possible.get(random.nextInt(possible.size())),
                Duration.ofMillis(random.nextInt((int) planned.hold().toMillis())),
                Duration.ofMillis(random.nextInt(MAX_LONGER_MS)),
                random.nextBoolean(),
                random.nextLong(),
                scope));
    }
}
