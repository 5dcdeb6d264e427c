package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.GroupMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests that wake-ups alone complete a rebalance. The clock does not advance, so members send heartbeats only when they
 * join, leave or are woken.
 */
class HeartbeatWaitersProperties {
    private static final int PARTITIONS = 12;
    private static final int MAX_MEMBERS = 6;
    private static final int MEMBERSHIP_CHANGES = 15;
    /**
     * An upper bound on the heartbeats needed to stabilize the group. Moving a partition takes heartbeats from both the
     * old and the new owner, and each may be woken again for every other member.
     */
    private static final int MAX_HEARTBEATS = 20 * MAX_MEMBERS;

    private final SimulatedGroups groups = new SimulatedGroups(PARTITIONS);
    private final List<SimulatedMember> members = new ArrayList<>();
    private final Map<SimulatedMember, CompletableFuture<Boolean>> polls = new HashMap<>();
    private int created;

    @Property(tries = 100)
    void wakeUpsAloneBringEveryMemberItsTargetAssignment(@ForAll long seed) {
        var run = new HeartbeatWaitersProperties();
        var random = new Random(seed);
        for (int i = 0; i < MEMBERSHIP_CHANGES; i++) {
            run.joinOrLeave(random);
            if (random.nextInt(3) > 0) {
                run.pollUntilStable(random);
                run.verifySettled();
            }
        }
    }

    @Example
    void aSecondPollCompletesTheFirst() {
        SimulatedMember member = join();
        CompletableFuture<Boolean> first = member.awaitAssignmentChange();
        groups.settle();
        assertThat(first).isNotDone();

        CompletableFuture<Boolean> second = member.awaitAssignmentChange();
        groups.settle();

        assertThat(first).isCompletedWithValue(false);
        assertThat(second).isNotDone();
    }

    @Example
    void anUnknownMemberIsWokenImmediately() {
        assertThat(groups.await(new SimulatedMember(groups, 9).awaitAssignmentChange()))
                .isTrue();
    }

    @Example
    void whenTheCoordinatorMovesNoMemberIsLeftWaiting() {
        CompletableFuture<Boolean> poll = join().awaitAssignmentChange();
        groups.settle();

        groups.failOver(0, true);
        groups.settle();

        assertThat(poll).isCompletedWithValue(false);
    }

    private SimulatedMember join() {
        var member = new SimulatedMember(groups, ++created);
        members.add(member);
        heartbeat(member);
        return member;
    }

    /** Sends a heartbeat, and repeats it while the member's partitions change, so that the member reports them. */
    private void heartbeat(SimulatedMember member) {
        Set<PartitionId> before;
        do {
            before = member.owned;
            member.apply(member.heartbeat());
        } while (!member.owned.equals(before));
    }

    private void joinOrLeave(Random random) {
        if (members.isEmpty() || (members.size() < MAX_MEMBERS && random.nextBoolean())) {
            join();
        } else {
            SimulatedMember gone = members.remove(random.nextInt(members.size()));
            polls.remove(gone);
            groups.heartbeat(gone.id, GroupCoordinator.LEAVE_EPOCH, gone.owned);
            groups.settle();
        }
    }

    /** Lets all members long-poll and send a heartbeat when woken, in random order, until no member is woken. */
    private void pollUntilStable(Random random) {
        for (int beats = 0; beats <= MAX_HEARTBEATS; beats++) {
            List<SimulatedMember> woken = new ArrayList<>();
            for (SimulatedMember member : members) {
                CompletableFuture<?> poll = polls.computeIfAbsent(member, SimulatedMember::awaitAssignmentChange);
                groups.settle();
                if (poll.isDone()) {
                    woken.add(member);
                }
            }
            if (woken.isEmpty()) {
                return;
            }
            SimulatedMember next = woken.get(random.nextInt(woken.size()));
            assertThat(polls.remove(next)).isCompletedWithValue(true);
            heartbeat(next);
        }
        throw new AssertionError("members are still woken after " + MAX_HEARTBEATS + " heartbeats");
    }

    private void verifySettled() {
        int all = 0;
        for (SimulatedMember member : members) {
            GroupMember seen = groups.describe().orElseThrow().getMembersList().stream()
                    .filter(each -> each.getMemberId().equals(member.id.toString()))
                    .findFirst()
                    .orElseThrow();
            assertThat(member.owned).isEqualTo(Assignments.partitions(seen.getTargetList()));
            all += member.owned.size();
        }
        assertThat(all).isEqualTo(members.isEmpty() ? 0 : PARTITIONS);
    }
}
