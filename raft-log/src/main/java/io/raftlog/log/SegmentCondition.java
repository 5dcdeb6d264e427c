package io.raftlog.log;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What is known to be wrong with a segment.
 *
 * <p>Immutable.
 *
 * @param damage in the order of the file
 * @param unreadable whether the device has failed a read. Writing a part of a bad sector would fail too
 * @param indexProblem why the indexes are wrong or incomplete. Such indexes are never saved
 * @param undecidedFrom the transaction index may lack transactions that begin at or after this offset; {@link #DECIDED} if it is
 *     complete
 */
record SegmentCondition(List<Damage> damage, boolean unreadable, Optional<String> indexProblem, long undecidedFrom) {

    static final long DECIDED = Long.MAX_VALUE;

    static final SegmentCondition INTACT = new SegmentCondition(List.of(), false, Optional.empty(), DECIDED);

    SegmentCondition {
        damage = List.copyOf(damage);
    }

    boolean isIntact() {
        return damage.isEmpty() && indexProblem.isEmpty();
    }

    SegmentCondition withDamage(List<Damage> other) {
        return new SegmentCondition(other, unreadable, indexProblem, undecidedFrom);
    }

    SegmentCondition plus(Damage later) {
        return withDamage(Stream.concat(damage.stream(), Stream.of(later)).toList());
    }

    /** The first damage that contains this offset or lies after it. */
    Optional<Damage> firstFrom(long offset) {
        return damage.isEmpty()
                ? Optional.empty()
                : damage.stream().filter(each -> each.nextOffset() > offset).findFirst();
    }

    /** The last damage that lies before this offset. */
    Optional<Damage> lastBefore(long offset) {
        return damage.isEmpty()
                ? Optional.empty()
                : damage.stream().filter(each -> each.nextOffset() <= offset).reduce((first, second) -> second);
    }

    /** Whether a marker that the index lacks may abort records from {@code from} (inclusive) to {@code to} (exclusive). */
    boolean isUndecided(long from, long to) {
        return undecidedFrom < to && (damage.isEmpty() || firstFrom(from).isPresent());
    }
}
