package io.raftlog.tools.console.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The acknowledgements of a writer over time, and the events that may have interrupted them. A pause is the time
 * between two acknowledgements of the same partition, so the other partitions cannot hide a failover. All times are
 * milliseconds since the start of the run. They must not decrease within a partition.
 *
 * <p>Thread-safe.
 */
public final class AckTimeline {
    static final int BUCKET_MS = 250;

    /** Events are noticed by polling, so a pause may begin this long before the event that caused it. */
    static final int EVENT_DELAY_MS = 1_000;

    /**
     * The interval of {@link #BUCKET_MS} that begins at {@code atMs}.
     *
     * @param pauseMs the longest pause that began in this interval
     */
    public record Bucket(long atMs, long acknowledged, long pauseMs) {
        public double perSecond() {
            return acknowledged * 1e3 / BUCKET_MS;
        }
    }

    /** @param pause the longest pause that began between this event and the next one */
    public record Event(long atMs, String label, Duration pause) {}

    /**
     * The timeline at one moment. A pause that has not ended counts with its length so far.
     *
     * @param buckets the completed intervals, oldest first
     * @param currentPause the longest pause that has not ended
     */
    public record Snapshot(long acknowledged, List<Bucket> buckets, List<Event> events, Duration currentPause) {
        /** The longest pause since the first event; zero if there was no event. */
        public Duration longestPause() {
            return events.stream().map(Event::pause).max(Duration::compareTo).orElse(Duration.ZERO);
        }
    }

    private record Mark(long atMs, String label) {}

    private final Map<Integer, Long> counts = new HashMap<>();
    private final Map<Integer, Long> pauses = new HashMap<>();
    private final Map<Integer, Long> lastAckMs = new HashMap<>();
    private final List<Mark> marks = new ArrayList<>();
    private long endMs = Long.MAX_VALUE;

    synchronized void acknowledged(int partition, long atMs) {
        counts.merge(bucket(atMs), 1L, Long::sum);
        Long last = lastAckMs.put(partition, atMs);
        if (last != null) {
            pauses.merge(bucket(last), atMs - last, Math::max);
        }
    }

    /** Records an event, unless the writer has ended. */
    synchronized void mark(String label, long atMs) {
        if (atMs < endMs) {
            marks.add(new Mark(atMs, label));
        }
    }

    /** Records that the writer has ended. The time after it is no pause. */
    synchronized void end(long atMs) {
        endMs = atMs;
    }

    synchronized Snapshot snapshot(long nowMs) {
        long untilMs = Math.min(nowMs, endMs);
        Map<Integer, Long> allPauses = new HashMap<>(pauses);
        lastAckMs.values().forEach(last -> allPauses.merge(bucket(last), untilMs - last, Math::max));
        List<Bucket> buckets = IntStream.rangeClosed(0, bucket(untilMs))
                .mapToObj(i ->
                        new Bucket((long) i * BUCKET_MS, counts.getOrDefault(i, 0L), allPauses.getOrDefault(i, 0L)))
                .toList();
        long oldestAckMs = lastAckMs.values().stream().min(Long::compare).orElse(untilMs);
        return new Snapshot(
                counts.values().stream().mapToLong(Long::longValue).sum(),
                buckets.subList(0, buckets.size() - 1),
                IntStream.range(0, marks.size())
                        .mapToObj(i -> event(i, buckets))
                        .toList(),
                Duration.ofMillis(nowMs >= endMs ? 0 : nowMs - oldestAckMs));
    }

    private Event event(int index, List<Bucket> buckets) {
        Mark mark = marks.get(index);
        int from = firstBucket(mark);
        int to = index + 1 < marks.size() ? Math.max(from + 1, firstBucket(marks.get(index + 1))) : buckets.size();
        long pauseMs = buckets.stream()
                .limit(to)
                .skip(from)
                .mapToLong(Bucket::pauseMs)
                .max()
                .orElse(0);
        return new Event(mark.atMs(), mark.label(), Duration.ofMillis(pauseMs));
    }

    private static int firstBucket(Mark mark) {
        return bucket(Math.max(0, mark.atMs() - EVENT_DELAY_MS));
    }

    private static int bucket(long atMs) {
        return (int) (atMs / BUCKET_MS);
    }
}
