package io.raftlog.checker;

import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that the operations on one topic name are linearizable. The name is modelled as a register that is empty or
 * holds the id of the current topic: {@code create} requires an empty register, {@code delete} requires a non-empty
 * one, and {@code describe} reads it. An operation with an unknown outcome may take effect at any time after it began,
 * or never. The search is the algorithm of Wing and Gong with Lowe's memoization. It is exponential in the worst case,
 * so it gives up after a fixed number of states.
 *
 * <p>Confined to one thread.
 */
final class TopicRegister {
    /**
     * If a topic name has more operations than this, the search for a linearization is skipped, and the result is
     * undecided.
     */
    static final int MAX_OPERATIONS = 300;

    /** The search gives up after visiting this many states, which takes seconds and some tens of megabytes. */
    private static final int MAX_STATES = 300_000;

    enum Result {
        LINEARIZABLE,
        NOT_LINEARIZABLE,
        UNDECIDED
    }

    /**
     * An operation on the topic name that is being checked.
     *
     * @param id the topic id that was created, deleted or described; empty if it is unknown, or if {@code describe}
     *     found no topic
     */
    record Step(Operation operation, Optional<String> id) {
        boolean mustHappen() {
            return operation.isOk();
        }
    }

    /** The operations that are linearized so far, and the content of the register after them. */
    private record State(BitSet done, Optional<String> id) {}

    /** The placeholder id of a topic that was created with an unknown outcome and never observed. */
    private static final String UNKNOWN_ID = "(an unknown id)";

    private final List<Step> steps;
    private final List<String> unclaimedIds;
    private final Set<State> visited = new HashSet<>();

    TopicRegister(List<Step> steps) {
        this.steps = steps.stream()
                .sorted(Comparator.comparingLong(step -> step.operation().begin()))
                .toList();
        this.unclaimedIds = unclaimedIds(steps);
    }

    /**
     * Returns the topic ids that were observed, although no {@code create} returned them. Such an id may come from a
     * {@code create} with an unknown outcome.
     */
    private static List<String> unclaimedIds(List<Step> steps) {
        var seen = new LinkedHashSet<String>();
        steps.forEach(step -> step.id().ifPresent(seen::add));
        steps.stream()
                .filter(step -> step.operation().is("create"))
                .forEach(step -> step.id().ifPresent(seen::remove));
        return List.copyOf(seen);
    }

    Result check() {
        if (steps.size() > MAX_OPERATIONS) {
            return Result.UNDECIDED;
        }
        boolean found = search(new State(new BitSet(), Optional.empty()));
        if (found) {
            return Result.LINEARIZABLE;
        }
        return visited.size() >= MAX_STATES ? Result.UNDECIDED : Result.NOT_LINEARIZABLE;
    }

    private boolean search(State state) {
        if (visited.size() >= MAX_STATES || !visited.add(state)) {
            return false;
        }
        long firstEnd = firstEnd(state.done());
        if (firstEnd == Long.MAX_VALUE) {
            // All successful operations are linearized. The remaining operations have an unknown outcome, and need not
            // have taken effect.
            return true;
        }
        for (int n = state.done().nextClearBit(0);
                n < steps.size();
                n = state.done().nextClearBit(n + 1)) {
            Step step = steps.get(n);
            if (step.operation().begin() > firstEnd) {
                return false;
            }
            for (Optional<String> after : apply(step, state.id())) {
                BitSet done = (BitSet) state.done().clone();
                done.set(n);
                if (search(new State(done, after))) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * The earliest end time of the remaining successful operations. No operation that began later can be linearized
     * next.
     */
    private long firstEnd(BitSet done) {
        long first = Long.MAX_VALUE;
        for (int n = done.nextClearBit(0); n < steps.size(); n = done.nextClearBit(n + 1)) {
            if (steps.get(n).mustHappen()) {
                first = Math.min(first, steps.get(n).operation().end());
            }
        }
        return first;
    }

    /** The possible contents of the register after the step; empty if the step is impossible here. */
    private List<Optional<String>> apply(Step step, Optional<String> id) {
        return switch (step.operation().function()) {
            case "create" -> id.isPresent() ? List.of() : created(step);
            case "delete" ->
                id.isPresent() && (step.id().isEmpty() || step.id().equals(id)) ? List.of(Optional.empty()) : List.of();
            default -> Objects.equals(step.id(), id) ? List.of(id) : List.of();
        };
    }

    private List<Optional<String>> created(Step step) {
        if (step.id().isPresent()) {
            return List.of(step.id());
        }
        var ids = new ArrayList<Optional<String>>();
        unclaimedIds.forEach(seen -> ids.add(Optional.of(seen)));
        ids.add(Optional.of(UNKNOWN_ID));
        return List.copyOf(ids);
    }
}
