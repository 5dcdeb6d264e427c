package io.raftlog.raft.transport;

import static io.raftlog.raft.transport.FollowerProgress.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.FollowerProgress.Action;
import io.raftlog.raft.transport.FollowerProgress.Leader;
import io.raftlog.raft.transport.FollowerProgress.Request;
import io.raftlog.raft.transport.FollowerProgress.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

/** Runs a leader's decisions against a model of a follower (Raft §5.3), over a connection that delays, breaks and reorders replies. */
class FollowerProgressProperties {
    private static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int LEADER_TERM = 3;

    enum Kind {
        PROPOSE,
        STEP,
        DELIVER,
        REPLY,
        FORCE,
        BREAK,
        REFUSE_FOR_SPACE,
        COMMIT,
        SLEEP
    }

    record Event(Kind kind, int amount) {}

    @Provide
    Arbitrary<List<Event>> events() {
        Arbitrary<Kind> kinds = Arbitraries.oneOf(
                Arbitraries.of(Kind.class), Arbitraries.of(Kind.PROPOSE, Kind.STEP, Kind.DELIVER, Kind.REPLY));
        return Combinators.combine(kinds, Arbitraries.integers().between(0, 20))
                .as(Event::new)
                .list()
                .ofMaxSize(200);
    }

    @Property
    void theMatchIndexIsNeverBeyondTheDurableCommonPrefix(
            @ForAll @IntRange(max = 6) int common,
            @ForAll @IntRange(max = 6) int stale,
            @ForAll @IntRange(max = 6) int missing,
            @ForAll("events") List<Event> events) {
        var pair = new Pair(common, stale, missing);
        for (Event event : events) {
            long before = pair.progress.matchIndex();
            pair.on(event);
            assertThat(pair.progress.matchIndex()).as("the match index").isBetween(before, pair.commonPrefix() - 1L);
            assertThat(pair.progress.matchIndex()).as("the match index").isLessThan(pair.forcedEntries);
            assertThat(pair.progress.nextIndex()).isBetween(pair.progress.matchIndex() + 1, (long) pair.leader.size());
        }
    }

    @Property
    void theWindowHoldsOneRequestUntilTheLogsMatch(
            @ForAll @IntRange(max = 6) int stale, @ForAll("events") List<Event> events) {
        var pair = new Pair(2, stale, 3);
        for (Event event : events) {
            pair.on(event);
            assertThat(pair.entriesInFlight())
                    .isLessThanOrEqualTo(pair.progress.state() == State.PROBE ? 1 : FollowerProgress.MAX_IN_FLIGHT);
        }
    }

    @Property
    void theAppenderNeitherSpinsNorSleepsOnWork(@ForAll("events") List<Event> events) {
        var pair = new Pair(2, 2, 2);
        for (Event event : events) {
            pair.on(event);
            assertThat(pair.progress.waitNanos(pair.view(), pair.now) > 0)
                    .isEqualTo(pair.progress.decide(pair.view(), pair.now) == Action.WAIT);
        }
    }

    @Property
    void onceTheFaultsEndTheFollowerGetsTheLogAndTheCommitIndex(
            @ForAll @IntRange(max = 6) int common,
            @ForAll @IntRange(max = 6) int stale,
            @ForAll @IntRange(max = 6) int missing,
            @ForAll("events") List<Event> events) {
        var pair = new Pair(common, stale, missing);
        events.forEach(pair::on);
        pair.on(new Event(Kind.COMMIT, 0));

        // Periodic heartbeats would hide a lost wake-up.
        pair.heartbeatAt = Long.MAX_VALUE / 2;
        pair.settle();

        assertThat(pair.follower).isEqualTo(pair.leader);
        assertThat(pair.progress.matchIndex()).isEqualTo(pair.leader.size() - 1);
        assertThat(pair.followerCommit).isEqualTo(pair.leader.size() - 1);
        assertThat(pair.progress.mayCoalesce(pair.leader.size() - 1, pair.now)).isTrue();
    }

    @Example
    void aBrokenConnectionCausesOneBackoffThatDoublesUpToALimit() {
        var progress = new FollowerProgress(5, 0);
        var leader = new Leader(9, NONE, HEARTBEAT_NANOS, 0);
        List<Long> backoffsMs = new ArrayList<>();
        for (int attempt = 0; attempt < 6; attempt++) {
            long run = progress.run();
            assertThat(progress.onFailure(run, false, 4, 0)).isEqualTo(attempt + 1);
            assertThat(progress.onFailure(run, false, 4, 0)).isZero();
            backoffsMs.add(TimeUnit.NANOSECONDS.toMillis(progress.waitNanos(leader, 0)));
        }
        assertThat(backoffsMs).containsExactly(50L, 100L, 200L, 400L, 800L, 800L);
    }

    @Example
    void aSnapshotEndsTheRun() {
        var progress = new FollowerProgress(5, 0);
        var overtaken = new Request(progress.run(), 1, 4, 5, 6);
        progress.onSend(overtaken, 4);

        progress.onSnapshotInstalled(20);
        progress.onRejected(overtaken, 0);

        assertThat(progress.matchIndex()).isEqualTo(20);
        assertThat(progress.nextIndex()).isEqualTo(21);
        assertThat(progress.onSend(overtaken, 4)).isFalse();
    }

    @Example
    void aFollowersOwnCheckpointMatchesOnlyOnceItHasAcceptedARequest() {
        var progress = new FollowerProgress(5, 0);

        progress.onSnapshotNotNeeded(20);

        assertThat(progress.matchIndex()).isEqualTo(NONE);
        assertThat(progress.nextIndex()).isEqualTo(21);
        assertThat(progress.onAccepted(new Request(progress.run(), 1, 20, NONE, NONE), NONE, 20))
                .isTrue();
        assertThat(progress.matchIndex()).isEqualTo(20);
    }

    @Example
    void aPendingReadKeepsHeartbeatsFromBeingCoalesced() {
        var pair = new Pair(1, 0, 0);
        pair.heartbeatAt = Long.MAX_VALUE / 2;
        pair.settle();

        pair.progress.onRead(pair.now);

        assertThat(pair.progress.mayCoalesce(1, pair.now)).isFalse();
        assertThat(pair.progress.mayCoalesce(1, pair.now + TimeUnit.MINUTES.toNanos(1)))
                .isTrue();
    }

    /** A leader and a follower. A log is the list of its entries' terms. */
    private static final class Pair {
        private record Sent(Request request, long commitIndex) {}

        private record Reply(Request request, Runnable handle) {}

        final List<Integer> leader = new ArrayList<>();
        final List<Integer> follower = new ArrayList<>();
        final FollowerProgress progress;
        final ArrayDeque<Sent> requests = new ArrayDeque<>();
        final List<Reply> replies = new ArrayList<>();
        long commit = NONE;
        long followerCommit = NONE;
        long forcedEntries;
        long now;
        long heartbeatAt = HEARTBEAT_NANOS;
        long noSpaceUntil;
        long callIds;

        /** After the common prefix, the follower has entries of a deposed leader, and the leader has others and the first of its term. */
        Pair(int common, int stale, int missing) {
            leader.addAll(Collections.nCopies(common + missing, 1));
            follower.addAll(Collections.nCopies(common, 1));
            follower.addAll(Collections.nCopies(stale, 2));
            forcedEntries = follower.size();
            progress = new FollowerProgress(leader.size(), now);
            leader.add(LEADER_TERM);
        }

        Leader view() {
            return new Leader(leader.size() - 1, commit, heartbeatAt - now, noSpaceUntil - now);
        }

        void on(Event event) {
            int amount = event.amount();
            switch (event.kind()) {
                case PROPOSE -> leader.addAll(Collections.nCopies(1 + amount, LEADER_TERM));
                case STEP -> {
                    for (int i = 0; i <= amount; i++) {
                        step(1 + amount % 2);
                    }
                }
                case DELIVER -> {
                    if (!requests.isEmpty()) {
                        deliver(requests.remove());
                    }
                }
                case REPLY -> {
                    if (!replies.isEmpty()) {
                        replies.remove(amount % replies.size()).handle().run();
                    }
                }
                case FORCE -> forcedEntries = follower.size();
                case BREAK -> breakConnection();
                case REFUSE_FOR_SPACE -> {
                    if (!requests.isEmpty()) {
                        Request refused = requests.remove().request();
                        replies.add(new Reply(refused, () -> fail(refused, true)));
                    }
                }
                case COMMIT -> commit = leader.size() - 1L; // With the other follower.
                case SLEEP -> now += TimeUnit.MILLISECONDS.toNanos(40L * amount);
            }
        }

        /** Runs without faults until the appender sleeps for long. */
        void settle() {
            for (int round = 0; ; round++) {
                assertThat(round).as("rounds until the follower is caught up").isLessThan(1_000);
                forcedEntries = follower.size();
                long waitNanos = progress.waitNanos(view(), now);
                if (waitNanos <= 0) {
                    step(Integer.MAX_VALUE);
                } else if (!requests.isEmpty()) {
                    deliver(requests.remove());
                } else if (!replies.isEmpty()) {
                    replies.remove(0).handle().run();
                } else if (waitNanos <= HEARTBEAT_NANOS) {
                    now += waitNanos;
                } else {
                    return;
                }
            }
        }

        private void step(int maxEntries) {
            long next = progress.nextIndex();
            switch (progress.decide(view(), now)) {
                case WAIT -> {}
                case HEARTBEAT -> {
                    heartbeatAt = now + HEARTBEAT_NANOS;
                    send(progress.hasEntriesInFlight() ? NONE : next - 1, NONE, NONE);
                }
                case COMMIT -> send(next - 1, NONE, NONE);
                case APPEND -> send(next - 1, next, Math.min(leader.size(), next + maxEntries) - 1);
            }
        }

        private void send(long previous, long first, long last) {
            var request = new Request(progress.run(), callIds++, previous, first, last);
            assertThat(progress.onSend(request, commit)).isTrue();
            requests.add(new Sent(request, commit));
        }

        private void deliver(Sent sent) {
            Request request = sent.request();
            int previous = (int) request.previousIndex();
            if (previous != NONE
                    && (previous >= follower.size() || !follower.get(previous).equals(leader.get(previous)))) {
                long hint = Math.min(follower.size(), previous);
                replies.add(new Reply(request, () -> progress.onRejected(request, hint)));
                return;
            }
            for (int index = (int) request.firstIndex();
                    request.hasEntries() && index <= request.lastIndex();
                    index++) {
                if (index >= follower.size() || !follower.get(index).equals(leader.get(index))) {
                    follower.subList(index, follower.size()).clear();
                    follower.add(leader.get(index));
                    forcedEntries = Math.min(forcedEntries, index);
                }
            }
            replies.add(new Reply(request, () -> {
                // The reply to entries waits for their force. The reply to a heartbeat waits for nothing.
                forcedEntries = Math.max(forcedEntries, request.lastIndex() + 1);
                long matched = Math.min(Math.max(previous, request.lastIndex()), forcedEntries - 1);
                followerCommit = Math.max(followerCommit, Math.min(sent.commitIndex(), matched));
                progress.onAccepted(request, request.lastIndex(), followerCommit);
            }));
        }

        private void breakConnection() {
            replies.forEach(reply -> fail(reply.request(), false));
            requests.forEach(sent -> fail(sent.request(), false));
            replies.clear();
            requests.clear();
        }

        private void fail(Request request, boolean noSpace) {
            if (progress.onFailure(request.run(), noSpace, commit, now) > 0 && progress.isRefusedForSpace()) {
                noSpaceUntil = now + HEARTBEAT_NANOS;
            }
        }

        long entriesInFlight() {
            var all = new ArrayList<Request>();
            requests.forEach(sent -> all.add(sent.request()));
            replies.forEach(reply -> all.add(reply.request()));
            return all.stream()
                    .filter(request -> request.hasEntries() && request.run() == progress.run())
                    .count();
        }

        int commonPrefix() {
            int length = 0;
            while (length < Math.min(leader.size(), follower.size())
                    && leader.get(length).equals(follower.get(length))) {
                length++;
            }
            return length;
        }
    }
}
