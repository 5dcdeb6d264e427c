package io.raftlog.checker.facts;

import io.raftlog.history.Event;
import io.raftlog.history.EventType;
import io.raftlog.history.History;
import io.raftlog.history.Operation;
import io.raftlog.history.Value;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * The content of a history, prepared for the detectors.
 *
 * <p>Immutable once built.
 */
public final class Facts {
    private static final Set<String> OBSERVATIONS = Set.of("log", "status");

    private final History history;
    private final Map<String, PartitionFacts> partitions;
    private final Map<String, List<Operation>> byFunction;

    Facts(History history, Map<String, PartitionFacts> partitions, Map<String, List<Operation>> byFunction) {
        this.history = history;
        this.partitions = Collections.unmodifiableMap(partitions);
        this.byFunction = byFunction;
    }

    /**
     * Collects the facts in one pass over the history. Memory use is proportional to the number of records.
     *
     * @param logStart the assumed log start offset of each partition. A higher offset takes precedence if the history's
     *     {@code begin} operations, which query the log start offset, returned one
     */
    public static Facts of(History history, ToLongFunction<String> logStart) {
        return new FactsBuilder(history, logStart).build();
    }

    public History history() {
        return history;
    }

    /** All partitions, sorted by key. */
    public Collection<PartitionFacts> partitions() {
        return partitions.values();
    }

    public Optional<PartitionFacts> partition(String key) {
        return Optional.ofNullable(partitions.get(key));
    }

    /** All operations, in the order in which they began. */
    public List<Operation> operations() {
        return history.operations();
    }

    /** The operations whose name is {@code function}, such as {@code send}. */
    public List<Operation> operations(String function) {
        return Collections.unmodifiableList(byFunction.getOrDefault(function, List.of()));
    }

    /**
     * When a fault was last injected or healed; {@link Long#MIN_VALUE} if never. Nemesis events {@code log} and {@code
     * status} are observations, not faults.
     */
    public long lastFault() {
        return history.events().stream()
                .filter(event -> event.type() == EventType.NEMESIS && !OBSERVATIONS.contains(event.function()))
                .mapToLong(Event::time)
                .max()
                .orElse(Long.MIN_VALUE);
    }

    /** Returns the trace of a value in a partition, or empty if the value does not occur there. */
    public Optional<Trace> trace(String key, Value value) {
        return partition(key).flatMap(partition -> partition.trace(value));
    }
}
