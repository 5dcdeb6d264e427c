package io.raftlog.checker.facts;

import io.raftlog.history.Event;
import io.raftlog.history.Read;
import io.raftlog.history.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The facts about one partition.
 *
 * <p>Filled by {@link FactsBuilder}, then only read.
 */
public final class PartitionFacts {
    /** A record with a wrong checksum. */
    public record Unreadable(Event reader, long offset) {}

    private final String key;
    private final Map<Value, Trace> traces = new HashMap<>();
    private final List<RecordPlacement> placements = new ArrayList<>();
    private final List<Unreadable> unreadable = new ArrayList<>();
    private boolean inTransactions;
    private boolean compacted;
    private boolean repeating;
    private OffsetOrder order = OffsetOrder.of(new long[0]);
    private @Nullable Scan scan;

    PartitionFacts(String key) {
        this.key = key;
    }

    public String key() {
        return key;
    }

    /** One trace for every value that was sent to this partition or read from it. */
    public Collection<Trace> traces() {
        return Collections.unmodifiableCollection(traces.values());
    }

    public Optional<Trace> trace(Value value) {
        return Optional.ofNullable(traces.get(value));
    }

    /** Returns the reconstructed log: every value with each of its offsets, sorted by offset. */
    public List<RecordPlacement> placements() {
        return Collections.unmodifiableList(placements);
    }

    /** Returns the trace of the value at an offset. If several values were seen there, returns any of them. */
    public Optional<Trace> traceAt(long offset) {
        int low = 0;
        int high = placements.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (placements.get(middle).offset() < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low < placements.size() && placements.get(low).offset() == offset
                ? Optional.of(placements.get(low).trace())
                : Optional.empty();
    }

    public List<Unreadable> unreadable() {
        return Collections.unmodifiableList(unreadable);
    }

    public OffsetOrder order() {
        return order;
    }

    /** The partition's final content; empty if there was no successful final scan. */
    public Optional<Scan> scan() {
        return Optional.ofNullable(scan);
    }

    /** Whether transactions wrote to this partition. If so, their control records take offsets too. */
    public boolean inTransactions() {
        return inTransactions;
    }

    /** Whether a send to this partition has a record key ({@code x.k}). If so, compaction may remove records. */
    public boolean isCompacted() {
        return compacted;
    }

    /** Whether any value occurs at several offsets. */
    public boolean isRepeating() {
        return repeating;
    }

    Trace at(Value value) {
        return traces.computeIfAbsent(value, Trace::new);
    }

    void writtenInTransaction() {
        inTransactions = true;
    }

    void writtenWithKey() {
        compacted = true;
    }

    void place(Trace trace, long offset) {
        if (trace.place(offset)) {
            placements.add(new RecordPlacement(offset, trace));
            repeating |= trace.offsetCount() > 1;
        }
    }

    void unreadable(Event reader, long offset) {
        unreadable.add(new Unreadable(reader, offset));
    }

    void complete(@Nullable Scan finalScan) {
        scan = finalScan;
        traces.values().forEach(Trace::complete);
        placements.sort((a, b) -> Long.compare(a.offset(), b.offset()));
        order = OffsetOrder.of(orderedOffsets(finalScan));
    }

    /**
     * Returns the offsets in the final scan, and the known offsets below the log start offset. Without a final scan,
     * returns all known offsets.
     */
    private long[] orderedOffsets(@Nullable Scan finalScan) {
        if (finalScan == null) {
            return placements.stream().mapToLong(RecordPlacement::offset).toArray();
        }
        long[] offsets = new long[finalScan.reads().size() + placements.size()];
        int count = 0;
        for (int i = 0; i < placements.size() && placements.get(i).offset() < finalScan.start(); i++) {
            offsets[count++] = placements.get(i).offset();
        }
        for (Read read : finalScan.reads()) {
            offsets[count++] = read.offset();
        }
        return Arrays.copyOf(offsets, count);
    }
}
