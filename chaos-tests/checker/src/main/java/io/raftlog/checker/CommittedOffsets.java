package io.raftlog.checker;

import static io.raftlog.checker.Anomaly.COMMIT_REGRESS;
import static io.raftlog.checker.Anomaly.PHANTOM_COMMIT;

import io.raftlog.checker.facts.Facts;
import io.raftlog.history.EventPayload;
import io.raftlog.history.Operation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the committed offset of a consumer group never decreases, except through commits with {@code x.rewind}.
 * The offset is observed by {@code committed} operations, called fetches below. Runs in O(n log n).
 *
 * <ul>
 *   <li>{@code commit-regress}: a commit or fetch completed, and a later fetch returned a lower offset, or none. There
 *       was no rewind in between
 *   <li>{@code phantom-commit}: a fetch returned an offset that no commit had requested by then; failed commits do not
 *       count
 * </ul>
 */
final class CommittedOffsets implements Detector {
    private record Response(Operation operation, OptionalLong offset) {}

    @Override
    public Stream<Finding> find(Facts facts, Settings settings) {
        Map<GroupPartition, List<Commit>> commits = Commit.all(facts);
        Map<GroupPartition, List<Response>> responses = new TreeMap<>();
        for (Operation committed : facts.operations("committed")) {
            if (committed.isOk()) {
                responses(committed)
                        .forEach((partition, response) -> responses
                                .computeIfAbsent(partition, p -> new ArrayList<>())
                                .add(response));
            }
        }
        return responses.entrySet().stream().flatMap(entry -> {
            List<Commit> ofPartition = commits.getOrDefault(entry.getKey(), List.of());
            Predicate<Response> isPhantom = phantoms(ofPartition);
            return Stream.concat(
                    regressions(entry.getKey(), ofPartition, entry.getValue(), isPhantom.negate()),
                    entry.getValue().stream().filter(isPhantom).map(response -> phantom(entry.getKey(), response)));
        });
    }

    /**
     * Splits a fetch of committed offsets into one response per partition. A requested partition that the result omits
     * has no committed offset.
     */
    private static Map<GroupPartition, Response> responses(Operation committed) {
        Map<String, OptionalLong> returned = committed.offsets();
        Set<String> keys = new LinkedHashSet<>(returned.keySet());
        if (committed.request() instanceof EventPayload.Offsets request) {
            keys.addAll(request.offsets().keySet());
        }
        String group = committed.text("g").orElse("");
        Map<GroupPartition, Response> responses = new HashMap<>();
        keys.forEach(key -> responses.put(
                new GroupPartition(group, key),
                new Response(committed, returned.getOrDefault(key, OptionalLong.empty()))));
        return responses;
    }

    /**
     * Finds responses to offset fetches whose offset is too low. Once a commit or an offset fetch has succeeded, its
     * offset is a lower bound for every fetch that begins later. The bound is dropped if a rewind overlaps the period
     * from the start of the commit to the end of the fetch.
     *
     * @param isLowerBound selects the responses that may serve as lower bounds. A wrong response should be excluded, or
     *     it would make correct responses look too low
     */
    private static Stream<Finding> regressions(
            GroupPartition partition,
            List<Commit> commits,
            List<Response> responses,
            Predicate<Response> isLowerBound) {
        Stream<Commit> returned = responses.stream()
                .filter(response -> response.offset().isPresent() && isLowerBound.test(response))
                .map(response ->
                        new Commit(response.operation(), response.offset().getAsLong()));
        List<Commit> ended = Stream.concat(
                        commits.stream().filter(commit -> commit.operation().isOk()), returned)
                .sorted(Comparator.comparingLong(commit -> commit.operation().end()))
                .toList();
        List<Commit> rewinds = commits.stream()
                .filter(commit -> commit.isRewind() && !commit.operation().isFail())
                .sorted(Comparator.comparingLong(commit -> commit.operation().begin()))
                .toList();
        var highest = new PriorityQueue<Commit>(
                Comparator.comparingLong(Commit::offset).reversed());
        var findings = new ArrayList<Finding>();
        long seenUntil = Long.MIN_VALUE;
        int completed = 0;
        int rewound = 0;
        RewindEnds rewindEnds = new RewindEnds();
        responses.sort(Comparator.comparingLong(response -> response.operation().begin()));
        for (Response response : responses) {
            while (completed < ended.size() && ended.get(completed).operation().precedes(response.operation())) {
                highest.add(ended.get(completed++));
            }
            // A rewind that began before a response ended can explain a lower offset in that response. seenUntil only
            // grows, so a rewind that overlaps a slow earlier response also excuses later responses. This can hide an
            // anomaly, but never reports a false one.
            seenUntil = Math.max(seenUntil, response.operation().end());
            while (rewound < rewinds.size() && rewinds.get(rewound).operation().begin() <= seenUntil) {
                rewindEnds.add(rewinds.get(rewound++));
            }
            while (!highest.isEmpty() && rewindEnds.mayFollow(highest.peek())) {
                highest.remove();
            }
            Commit floor = highest.peek();
            if (floor != null && response.offset().orElse(-1) < floor.offset()) {
                findings.add(Finding.of(
                        COMMIT_REGRESS,
                        partition.toString(),
                        "committed was " + floor.offset() + ", then " + describe(response),
                        floor.operation().last(),
                        response.operation().last()));
            }
        }
        return findings.stream();
    }

    /**
     * Tracks the two latest end times of the rewinds. Each commit is compared with the latest end time. But a rewind is
     * itself a commit and must not be compared with itself, so the rewind that ends last is compared with the second
     * latest time.
     */
    private static final class RewindEnds {
        private long last = Long.MIN_VALUE;
        private long lastOfOthers = Long.MIN_VALUE;
        private @Nullable Operation lastRewind;

        void add(Commit rewind) {
            long end = rewind.operation().end();
            if (end >= last) {
                lastOfOthers = last;
                last = end;
                lastRewind = rewind.operation();
            } else {
                lastOfOthers = Math.max(lastOfOthers, end);
            }
        }

        /** Whether a rewind other than the commit itself had not completed when the commit began. */
        boolean mayFollow(Commit commit) {
            long others = commit.operation().equals(lastRewind) ? lastOfOthers : last;
            return others >= commit.operation().begin();
        }
    }

    /**
     * Returns a predicate for phantom responses: their offset was not requested by any commit that began before the
     * response arrived.
     */
    private static Predicate<Response> phantoms(List<Commit> commits) {
        Map<Long, Long> firstInvoked = new HashMap<>();
        commits.stream()
                .filter(commit -> !commit.operation().isFail())
                .forEach(commit ->
                        firstInvoked.merge(commit.offset(), commit.operation().begin(), Math::min));
        return response -> response.offset().isPresent()
                && firstInvoked.getOrDefault(response.offset().getAsLong(), Long.MAX_VALUE)
                        > response.operation().end();
    }

    private static Finding phantom(GroupPartition partition, Response response) {
        return Finding.of(
                PHANTOM_COMMIT,
                partition.toString(),
                describe(response) + " was committed, but no commit had requested it",
                response.operation().last());
    }

    private static String describe(Response response) {
        return response.offset().isPresent() ? Long.toString(response.offset().getAsLong()) : "nothing";
    }
}
