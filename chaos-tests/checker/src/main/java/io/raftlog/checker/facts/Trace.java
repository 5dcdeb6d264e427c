package io.raftlog.checker.facts;

import io.raftlog.history.Event;
import io.raftlog.history.Operation;
import io.raftlog.history.Value;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The facts about one value in one partition.
 *
 * <p>Filled by {@link FactsBuilder}, then only read.
 */
public final class Trace {
    private final Value value;
    private @Nullable Operation writer;
    private long firstInvoked = Long.MAX_VALUE;
    private boolean acknowledged;
    private long acknowledgedOffset;
    private boolean placed;
    private long offset;
    /** All offsets of the value. Null unless it has several, which is rare. */
    private @Nullable TreeSet<Long> offsets;

    private @Nullable Event firstReader;
    private @Nullable Event reader;
    private long readOffset;
    private @Nullable Event contradiction;
    private long contradictingOffset;
    private boolean readByOk;
    private boolean inFinal;
    private long firstInFinal;
    private long lastInFinal;

    Trace(Value value) {
        this.value = value;
    }

    public Value value() {
        return value;
    }

    /**
     * Returns the operation that sent the value. If several operations sent it, prefers a successful operation, and
     * then one with an unknown outcome.
     */
    public Optional<Operation> writer() {
        return Optional.ofNullable(writer);
    }

    /** When the value's first send began; {@link Long#MAX_VALUE} if it was not sent. */
    public long firstInvoked() {
        return firstInvoked;
    }

    /** Returns whether a send of the value was acknowledged. */
    public boolean isAcknowledged() {
        return writer != null && writer.isOk();
    }

    /** The offset in the acknowledgement. */
    public OptionalLong acknowledgedOffset() {
        return acknowledged ? OptionalLong.of(acknowledgedOffset) : OptionalLong.empty();
    }

    /** The first event that read the value. */
    public Optional<Event> firstReader() {
        return Optional.ofNullable(firstReader);
    }

    /** Whether a successful operation has read the value. */
    public boolean isReadByOk() {
        return readByOk;
    }

    /** Returns an event that read the value at an offset other than the acknowledged one, if there is any. */
    public Optional<Event> contradiction() {
        return Optional.ofNullable(contradiction);
    }

    public long contradictingOffset() {
        return contradictingOffset;
    }

    /** The value's lowest offset, acknowledged or read. */
    public OptionalLong firstOffset() {
        return placed ? OptionalLong.of(offsets == null ? offset : offsets.first()) : OptionalLong.empty();
    }

    /** The value's highest offset. */
    public OptionalLong lastOffset() {
        return placed ? OptionalLong.of(offsets == null ? offset : offsets.last()) : OptionalLong.empty();
    }

    /** The number of distinct offsets at which the value was seen. */
    public int offsetCount() {
        return offsets != null ? offsets.size() : placed ? 1 : 0;
    }

    /** Whether the final scan contains the value. */
    public boolean isInFinal() {
        return inFinal;
    }

    /** The value's first offset in the final scan; {@link #firstOffset} if the scan lacks the value. */
    public OptionalLong firstOrdered() {
        return inFinal ? OptionalLong.of(firstInFinal) : firstOffset();
    }

    /** The value's last offset in the final scan; {@link #lastOffset} if the scan lacks the value. */
    public OptionalLong lastOrdered() {
        return inFinal ? OptionalLong.of(lastInFinal) : lastOffset();
    }

    /** The events that a finding cites: the send, the first read, and a read at another offset. */
    public Event[] events() {
        return Stream.of(writer().map(Operation::last), firstReader(), contradiction())
                .flatMap(Optional::stream)
                .distinct()
                .toArray(Event[]::new);
    }

    void written(Operation by) {
        firstInvoked = Math.min(firstInvoked, by.begin());
        if (writer == null || certainty(by) > certainty(writer)) {
            writer = by;
        }
    }

    private static int certainty(Operation write) {
        return write.isOk() ? 2 : write.isFail() ? 0 : 1;
    }

    void acknowledgedAt(long at) {
        if (!acknowledged) {
            acknowledged = true;
            acknowledgedOffset = at;
        }
    }

    void read(Event by, long at, boolean ok) {
        if (firstReader == null || by.time() < firstReader.time()) {
            firstReader = by;
        }
        if (reader == null) {
            reader = by;
            readOffset = at;
        } else if (contradiction == null && at != readOffset) {
            // The value was read at a second offset. Keep this read too, because the first read may match the
            // acknowledged offset.
            contradiction = by;
            contradictingOffset = at;
        }
        readByOk |= ok;
    }

    /**
     * Finds a read, if any, that saw the value at an offset other than the acknowledged one. Must be called once, after
     * all operations were added.
     */
    void complete() {
        if (!acknowledged || reader == null) {
            contradiction = null;
        } else if (readOffset != acknowledgedOffset) {
            contradiction = reader;
            contradictingOffset = readOffset;
        }
    }

    void inFinalAt(long at) {
        firstInFinal = inFinal ? Math.min(firstInFinal, at) : at;
        lastInFinal = inFinal ? Math.max(lastInFinal, at) : at;
        inFinal = true;
    }

    /** Records that the value is at this offset. Returns false if the value was already known to be at this offset. */
    boolean place(long at) {
        if (!placed) {
            placed = true;
            offset = at;
            return true;
        }
        if (offsets == null) {
            if (at == offset) {
                return false;
            }
            offsets = new TreeSet<>();
            offsets.add(offset);
        }
        return offsets.add(at);
    }
}
