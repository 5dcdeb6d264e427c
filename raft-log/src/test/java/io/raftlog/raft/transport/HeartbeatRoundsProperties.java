package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.transport.FakeLeader.Sender;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** Tests leadership confirmation by heartbeat rounds. Node 1 is the leader. */
class HeartbeatRoundsProperties {
    private static final int LEADER = 1;
    static final int MAX_NODES = 5;

    private final HeartbeatRounds rounds = new HeartbeatRounds();

    enum Kind {
        BEGIN,
        SEND,
        ACCEPT
    }

    /**
     * @param follower the follower that is sent a call, or accepts one
     * @param back selects the call to accept, counted backwards from the most recent call
     */
    record Step(Kind kind, int follower, int back) {}

    /** The model of a round (Raft dissertation §6.4): which followers have accepted a call sent after it began. */
    private record Round(Map<Integer, Long> since, Set<Integer> confirmed, CompletableFuture<Void> done) {}

    @Property
    void aRoundEndsWhenMajoritiesHaveAcceptedCallsSentAfterItsStart(
            @ForAll @Size(min = 1, max = MAX_NODES) Set<@IntRange(min = 1, max = MAX_NODES) Integer> voters,
            @ForAll @Size(max = MAX_NODES) Set<@IntRange(min = 1, max = MAX_NODES) Integer> former,
            @ForAll("steps") List<Step> steps) {
        // Shadow the field on purpose, because each try needs its own instance.
        HeartbeatRounds rounds = new HeartbeatRounds();
        FakeLeader leader = new FakeLeader(voters, former);
        Map<Integer, Sender> senders = new HashMap<>();
        for (int nodeId = 2; nodeId <= MAX_NODES; nodeId++) {
            senders.put(nodeId, begin(rounds, leader, nodeId));
        }
        List<Round> begun = new ArrayList<>();

        for (Step step : steps) {
            Sender sender = Objects.requireNonNull(senders.get(step.follower()));
            switch (step.kind()) {
                case BEGIN -> {
                    Map<Integer, Long> since = new HashMap<>();
                    senders.forEach((nodeId, each) -> since.put(nodeId, each.nextCall()));
                    begun.add(new Round(since, new HashSet<>(Set.of(LEADER)), rounds.begin(leader.division)));
                }
                case SEND -> sender.send();
                case ACCEPT -> {
                    long call = sender.nextCall() - 1 - step.back();
                    if (call >= 0) {
                        rounds.accepted(sender.appender(), call);
                        begun.stream()
                                .filter(round -> call >= round.since().getOrDefault(step.follower(), 0L))
                                .forEach(round -> round.confirmed().add(step.follower()));
                    }
                }
            }

            assertThat(begun)
                    .allSatisfy(round -> assertThat(round.done().isDone())
                            .isEqualTo(isMajority(round.confirmed(), voters)
                                    && (former.isEmpty() || isMajority(round.confirmed(), former))));
        }
    }

    private static boolean isMajority(Set<Integer> confirmed, Set<Integer> voters) {
        Set<Integer> agreed = new HashSet<>(voters);
        agreed.retainAll(confirmed);
        return agreed.size() > voters.size() - agreed.size();
    }

    @Provide
    Arbitrary<List<Step>> steps() {
        Arbitrary<Kind> kinds = Arbitraries.of(Kind.BEGIN, Kind.SEND, Kind.SEND, Kind.ACCEPT, Kind.ACCEPT);
        return Combinators.combine(
                        kinds,
                        Arbitraries.integers().between(2, MAX_NODES),
                        Arbitraries.integers().between(0, 3))
                .as(Step::new)
                .list()
                .ofMaxSize(60);
    }

    @Example
    void aLeaderWithoutFollowersNeedsNoConfirmation() {
        assertThat(rounds.begin(new FakeLeader(Set.of(LEADER)).division)).isCompleted();
    }

    @Example
    void aRoundTriggersHeartbeatsToAllFollowers() {
        FakeLeader leader = new FakeLeader(Set.of(1, 2, 3));
        Sender second = begin(rounds, leader, 2);
        Sender third = begin(rounds, leader, 3);

        rounds.begin(leader.division);

        assertThat(second.triggeredHeartbeats()).isEqualTo(1);
        assertThat(third.triggeredHeartbeats()).isEqualTo(1);
    }

    @Example
    void aLateReplyDoesNotCountButTriggersTheNextCall() {
        FakeLeader leader = new FakeLeader(Set.of(1, 2, 3));
        Sender second = begin(rounds, leader, 2);
        long before = second.send();
        CompletableFuture<Void> round = rounds.begin(leader.division);

        rounds.accepted(second.appender(), before);

        assertThat(round).isNotDone();
        assertThat(second.triggeredHeartbeats()).isEqualTo(2);
        rounds.accepted(second.appender(), second.send());
        assertThat(round).isCompleted();
    }

    @Example
    void duringAMembershipChangeTheOldVotersMustConfirmToo() {
        FakeLeader leader = new FakeLeader(Set.of(1, 4, 5), Set.of(1, 2, 3));
        CompletableFuture<Void> round = rounds.begin(leader.division);
        Sender fourth = begin(rounds, leader, 4);
        Sender second = begin(rounds, leader, 2);

        rounds.accepted(fourth.appender(), fourth.send());

        assertThat(round).isNotDone();
        rounds.accepted(second.appender(), second.send());
        assertThat(round).isCompleted();
    }

    @Example
    void aSenderStartedDuringTheRoundCountsFromItsFirstCall() {
        FakeLeader leader = new FakeLeader(Set.of(1, 2, 3));
        CompletableFuture<Void> round = rounds.begin(leader.division);
        Sender second = begin(rounds, leader, 2);

        rounds.accepted(second.appender(), second.send());

        assertThat(round).isCompleted();
    }

    @Example
    void roundsFailWhenLeadershipEndsAndOldRepliesDoNotCountLater() {
        FakeLeader leader = new FakeLeader(Set.of(1, 2, 3));
        Sender second = begin(rounds, leader, 2);
        CompletableFuture<Void> round = rounds.begin(leader.division);
        long call = second.send();

        rounds.unregister(second.appender());

        assertThat(round).isCompletedExceptionally();
        assertThat(round.handle((done, failure) -> failure).join())
                .hasRootCauseInstanceOf(IOException.class)
                .hasMessageContaining("the leader or the membership");
        begin(rounds, leader, 2);
        CompletableFuture<Void> next = rounds.begin(leader.division);
        rounds.accepted(second.appender(), call);
        assertThat(next).isNotDone();
    }

    private static Sender begin(HeartbeatRounds rounds, FakeLeader leader, int nodeId) {
        Sender sender = leader.sender(nodeId);
        rounds.register(sender.appender());
        return sender;
    }
}
