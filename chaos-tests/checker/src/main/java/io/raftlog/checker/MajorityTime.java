package io.raftlog.checker;

import io.raftlog.history.Event;
import io.raftlog.history.EventType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The periods in which a majority of nodes was healthy, according to the nemesis events with {@code x.majority}.
 * Without such events, a majority counts as healthy all the time.
 *
 * <p>Immutable.
 */
final class MajorityTime {
    /** Maps the start time of each period without a majority to its end time. */
    private final TreeMap<Long, Long> outages = new TreeMap<>();

    MajorityTime(List<Event> events) {
        Long since = null;
        for (Event event : events) {
            Optional<Boolean> majority =
                    event.type() == EventType.NEMESIS ? event.details().flag("majority") : Optional.empty();
            if (majority.isPresent() && !majority.get() && since == null) {
                since = event.time();
            } else if (majority.isPresent() && majority.get() && since != null) {
                outages.put(since, event.time());
                since = null;
            }
        }
        if (since != null) {
            outages.put(since, Long.MAX_VALUE);
        }
    }

    /**
     * Returns the length of the longest uninterrupted period with a healthy majority between {@code from} and
     * {@code to}.
     */
    long longest(long from, long to) {
        long longest = 0;
        long begin = from;
        Map.Entry<Long, Long> gap = outages.floorEntry(from);
        if (gap == null || gap.getValue() <= from) {
            gap = outages.higherEntry(from);
        }
        while (gap != null && gap.getKey() < to) {
            longest = Math.max(longest, gap.getKey() - begin);
            begin = gap.getValue();
            gap = outages.higherEntry(gap.getKey());
        }
        return Math.max(longest, to - begin);
    }
}
