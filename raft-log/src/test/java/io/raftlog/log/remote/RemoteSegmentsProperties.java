package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class RemoteSegmentsProperties {
    private record State(long start, long end, RemoteSegments remote) {}

    @Property(tries = 1_000)
    void aFollowerThatListsUploadsEarlyEndsWithTheListOfItsLeader(@ForAll long seed) {
        var random = new Random(seed);
        List<UnaryOperator<State>> entries = new ArrayList<>();
        var leader = new State(0, 0, RemoteSegments.NONE);
        State follower = leader;
        int applied = 0;
        for (int step = 0; step < 60; step++) {
            UnaryOperator<State> entry = nextEntry(leader, random);
            entries.add(entry);
            leader = entry.apply(leader);
            for (int count = random.nextInt(6) == 0 ? random.nextInt(8) : 0;
                    count > 0 && applied < entries.size();
                    count--) {
                follower = entries.get(applied++).apply(follower);
            }
            RemoteSegments uploads =
                    leader.remote().uploadsFor(follower.remote().endOffset(), follower.end());
            if (random.nextInt(3) == 0
                    && follower.end() > leader.start()
                    && uploads.endOffset() > follower.remote().endOffset()) {
                follower = new State(
                        follower.start(), follower.end(), follower.remote().withEarly(uploads));
            }
            assertThat(follower.remote().endOffset()).isLessThanOrEqualTo(follower.end());
            assertThat(follower.remote().ownedEnds().getOrDefault(0, 0L))
                    .as("the end of what it may delete after a recovery")
                    .isLessThanOrEqualTo(follower.end());
        }

        while (applied < entries.size()) {
            follower = entries.get(applied++).apply(follower);
        }

        assertThat(follower).isEqualTo(leader);
    }

    /** An append, a trim, the replacement of the first segment, or an upload. */
    private static UnaryOperator<State> nextEntry(State leader, Random random) {
        long from = Math.max(leader.start(), leader.remote().endOffset());
        int kind = random.nextInt(12);
        if (kind == 0) {
            long start = leader.start() + random.nextLong(Math.min(12, leader.end() - leader.start()) + 1);
            return state -> new State(start, state.end(), state.remote().from(start));
        }
        if (kind == 1 && !leader.remote().segments().isEmpty()) {
            RemoteSegment first = leader.remote().segments().getFirst();
            if (first.baseOffset() < leader.start()) {
                return upload(leader.start(), first.endOffset(), random);
            }
        }
        if (kind < 5 && from < leader.end()) {
            return upload(from, from + 1 + random.nextLong(leader.end() - from), random);
        }
        int count = 1 + random.nextInt(5);
        return state -> new State(state.start(), state.end() + count, state.remote());
    }

    private static UnaryOperator<State> upload(long from, long to, Random random) {
        var segment = new RemoteSegment(from, to, to, 1, 1, 0, 0, 0, random.nextLong());
        return state -> new State(state.start(), state.end(), state.remote().plus(segment, state.start()));
    }
}
