package io.raftlog.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;

/** Simulates members that join, leave, lose responses and are fenced, against a {@link ModelCoordinator}. */
final class GroupSessionSimulation {
    private static final UUID TOPIC = new UUID(1, 1L << 32);
    private static final GroupSubscription SUBSCRIPTION = new GroupSubscription(Set.of("orders"), "");
    private static final int STEPS_TO_SETTLE = 24;

    /** A simulated member, with the partitions that its application is reading. */
    private static final class Member {
        final MemberProfile profile;
        final GroupSessionState state = new GroupSessionState(SUBSCRIPTION);
        final Queue<AssignmentChange> changes = new ArrayDeque<>();
        final Set<PartitionId> reading = new HashSet<>();
        final Set<PartitionId> stopping = new HashSet<>();

        Member(UUID id) {
            profile = new MemberProfile("billing", id, "", "test", Duration.ofSeconds(1));
        }
    }

    private final Random random;
    private final double fencing;
    private final boolean lateHeartbeats;
    private final List<Runnable> delayed = new ArrayList<>();
    private final Map<PartitionId, String> partitions = new HashMap<>();
    private final ModelCoordinator coordinator = new ModelCoordinator(() -> partitions);
    private final List<Member> members = new ArrayList<>();

    GroupSessionSimulation(long seed, double fencing, boolean lateHeartbeats) {
        this.lateHeartbeats = lateHeartbeats;
        this.random = new Random(seed);
        this.fencing = fencing;
        addPartitions(1 + random.nextInt(12));
    }

    private void addPartitions(int count) {
        for (int i = 0; i < count; i++) {
            partitions.put(new PartitionId(TOPIC, partitions.size()), "orders");
        }
    }

    void run(int steps) {
        join();
        for (int i = 0; i < steps; i++) {
            step();
            verifyReaders();
        }
        settle();
    }

    private void step() {
        if (random.nextDouble() < fencing && !members.isEmpty()) {
            coordinator.expire(any().profile.memberId());
        }
        switch (random.nextInt(20)) {
            case 0 -> join();
            case 1 -> leave();
            case 2 -> addPartitions(random.nextInt(2));
            case 3, 4, 5, 6, 7, 8, 9 -> heartbeat(any());
            case 10, 11 -> heartbeatWithoutResponse(any());
            case 12 -> arriveLate();
            default -> work(any());
        }
    }

    private Member any() {
        if (members.isEmpty()) {
            join();
        }
        return members.get(random.nextInt(members.size()));
    }

    private void join() {
        if (members.size() < 5) {
            members.add(new Member(new UUID(random.nextLong(), random.nextLong())));
        }
    }

    private void leave() {
        Member member = any();
        members.remove(member);
        member.state.leave(MemberHeartbeat.LEAVE);
        heartbeat(member);
        assertThat(member.state.phase()).isEqualTo(GroupSessionState.Phase.GONE);
    }

    private void heartbeat(Member member) {
        Optional<MemberHeartbeat> heartbeat = member.state.heartbeat();
        if (heartbeat.isPresent()) {
            try {
                MemberHeartbeatResponse response = coordinator.handleHeartbeat(member.profile, heartbeat.get());
                member.changes.addAll(member.state.onResponse(
                        heartbeat.get(), response.epoch(), response.assignment().map(Map::keySet)));
            } catch (CallFailedException e) {
                member.changes.addAll(member.state.failed(heartbeat.get(), e.failure()));
            }
        }
    }

    /** Delivers a delayed request that the member has already abandoned. The response is dropped. */
    private void arriveLate() {
        if (!delayed.isEmpty()) {
            delayed.remove(random.nextInt(delayed.size())).run();
        }
    }

    private void heartbeatWithoutResponse(Member member) {
        Optional<MemberHeartbeat> heartbeat = member.state.heartbeat();
        if (heartbeat.isPresent()) {
            Runnable arrival = () -> {
                try {
                    coordinator.handleHeartbeat(member.profile, heartbeat.get());
                } catch (CallFailedException e) {
                    // The member does not see the error, because the response is lost.
                }
            };
            // A join is never delayed, because a late join would create an orphaned member that stays until its session
            // expires.
            if (lateHeartbeats && heartbeat.get().epoch() != MemberHeartbeat.JOIN && random.nextBoolean()) {
                delayed.add(arrival);
            } else {
                arrival.run();
            }
            member.changes.addAll(
                    member.state.failed(heartbeat.get(), Failure.of(ErrorCode.TIMED_OUT, "the response was lost")));
        }
    }

    /** Runs one step of the application, which either handles an assignment change or releases a revoked partition. */
    private void work(Member member) {
        if (!member.stopping.isEmpty() && random.nextBoolean()) {
            PartitionId done = member.stopping.iterator().next();
            member.stopping.remove(done);
            member.reading.remove(done);
            member.changes.addAll(member.state.released(Set.of(done)));
            return;
        }
        AssignmentChange change = member.changes.poll();
        switch (change) {
            case AssignmentChange.Assigned assigned -> {
                assertThat(member.reading).doesNotContainAnyElementsOf(assigned.partitions());
                member.reading.addAll(assigned.partitions());
            }
            case AssignmentChange.Revoked revoked -> {
                assertThat(member.reading).containsAll(revoked.partitions());
                assertThat(member.stopping).doesNotContainAnyElementsOf(revoked.partitions());
                member.stopping.addAll(revoked.partitions());
            }
            case AssignmentChange.Lost lost -> {
                assertThat(lost.partitions()).containsAll(member.reading);
                member.reading.clear();
                member.stopping.clear();
                member.changes.addAll(member.state.released(lost.partitions()));
            }
            case null, default -> assertThat(change).isNull();
        }
    }

    private void verifyReaders() {
        if (fencing == 0 && !lateHeartbeats) {
            Set<PartitionId> read = new HashSet<>();
            members.forEach(member -> member.reading.forEach(each ->
                    assertThat(read.add(each)).as("two readers of " + each).isTrue()));
        }
    }

    private void settle() {
        for (int i = 0; i < STEPS_TO_SETTLE; i++) {
            for (Member member : List.copyOf(members)) {
                heartbeat(member);
                while (!member.changes.isEmpty() || !member.stopping.isEmpty()) {
                    work(member);
                }
            }
        }
        Set<PartitionId> read = new HashSet<>();
        for (Member member : members) {
            assertThat(member.reading)
                    .as("the partitions read by a member in phase %s", member.state.phase())
                    .isEqualTo(coordinator.targetOf(member.profile.memberId()));
            assertThat(member.state.needsImmediateHeartbeat()).isFalse();
            read.addAll(member.reading);
        }
        assertThat(read).isEqualTo(members.isEmpty() ? Set.of() : partitions.keySet());
    }
}
