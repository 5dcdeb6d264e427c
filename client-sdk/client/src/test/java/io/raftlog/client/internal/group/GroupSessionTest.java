package io.raftlog.client.internal.group;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.raftlog.client.fake.MockClock;
import io.raftlog.client.internal.group.CoordinatorClient.Progress;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a session against a coordinator that responds immediately and keeps changing the assignment. */
@Timeout(60)
class GroupSessionTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final MemberProfile PROFILE = new MemberProfile("billing", new UUID(1, 1), "", "test", HOUR);
    private static final GroupSubscription ORDERS = new GroupSubscription(Set.of("orders"), "");

    private final MockClock clock = new MockClock();

    /** A coordinator whose assignment is a function of the heartbeat count. Its long polls return immediately. */
    private static final class FlappingCoordinator implements CoordinatorClient {
        final AtomicLong heartbeats = new AtomicLong();
        private final LongFunction<Map<PartitionId, String>> assignments;
        private final boolean alwaysChanged;

        FlappingCoordinator(boolean alwaysChanged, LongFunction<Map<PartitionId, String>> assignments) {
            this.alwaysChanged = alwaysChanged;
            this.assignments = assignments;
        }

        @Override
        public CompletableFuture<MemberHeartbeatResponse> heartbeat(
                MemberProfile member, MemberHeartbeat heartbeat, Progress progress) {
            Map<PartitionId, String> assignment = assignments.apply(heartbeats.incrementAndGet());
            return CompletableFuture.completedFuture(new MemberHeartbeatResponse(
                    heartbeat.isLeave() ? heartbeat.epoch() : 1, HOUR, Optional.of(assignment)));
        }

        @Override
        public CompletableFuture<Boolean> awaitAssignmentChange(MemberProfile member, Duration maxWait) {
            return CompletableFuture.completedFuture(alwaysChanged);
        }

        @Override
        public CompletableFuture<Map<PartitionId, Failure>> commit(
                MemberIdentity member, Map<PartitionId, Long> offsets, boolean rewind) {
            throw new AssertionError("nothing is committed");
        }

        @Override
        public CompletableFuture<Map<PartitionId, CommittedOffset>> committed(
                MemberIdentity member, Collection<PartitionId> partitions) {
            throw new AssertionError("not used in this test");
        }

        @Override
        public CompletableFuture<ProducerIdentity> begin(
                MemberIdentity member, Collection<PartitionId> partitions, Duration timeout) {
            throw new AssertionError("not used in this test");
        }

        @Override
        public CompletableFuture<Void> commit(
                MemberIdentity member, Map<PartitionId, Long> offsets, ProducerIdentity transaction) {
            throw new AssertionError("not used in this test");
        }

        @Override
        public CompletableFuture<Void> abort(ProducerIdentity transaction) {
            throw new AssertionError("not used in this test");
        }
    }

    private static PartitionId partition(long topic) {
        return new PartitionId(PartitionId.toTopicId(new UUID(topic, 0)), 0);
    }

    private GroupSession member(CoordinatorClient coordinator) {
        return new GroupSession(
                coordinator, PROFILE, ORDERS, () -> new Progress(Duration.ZERO, List.of()), () -> {}, clock);
    }

    @Test
    void aFlappingAssignmentCausesNoBusyLoop() throws Exception {
        var coordinator = new FlappingCoordinator(true, heartbeat -> Map.of(partition(heartbeat), "orders"));
        long begun = System.nanoTime();
        GroupSession member = member(coordinator);

        await().until(() -> coordinator.heartbeats.get() >= 30);
        releaseAll(member);
        await().until(() -> {
            releaseAll(member);
            return coordinator.heartbeats.get() >= 60;
        });
        member.leave().get(10, TimeUnit.SECONDS);

        // The bound allows two heartbeats per 20 ms, plus a few for joining.
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
        assertThat(coordinator.heartbeats.get()).isLessThan(10 + millis / 8);
    }

    private static void releaseAll(GroupSession member) {
        for (AssignmentChange change = member.nextChange(); change != null; change = member.nextChange()) {
            if (change instanceof AssignmentChange.Revoked revoked) {
                member.released(revoked.partitions());
            }
        }
    }

    @Test
    void pendingChangesAreBounded() throws Exception {
        var coordinator = new FlappingCoordinator(true, heartbeat -> Map.of(partition(heartbeat), "orders"));
        GroupSession member = member(coordinator);

        clock.runAccelerated(() -> await().until(() -> coordinator.heartbeats.get() >= 250));
        // Freeze the clock, so that no heartbeat adds changes while the pending ones are counted.
        clock.freeze();

        assertThat(taken(member)).hasSizeBetween(90, 110);
        long before = coordinator.heartbeats.get();
        clock.runAccelerated(() -> await().until(() -> coordinator.heartbeats.get() >= before + 20));
        assertThat(taken(member)).isNotEmpty();
        member.leave().get(10, TimeUnit.SECONDS);
    }

    private static List<AssignmentChange> taken(GroupSession member) {
        List<AssignmentChange> all = new ArrayList<>();
        for (AssignmentChange change = member.nextChange(); change != null; change = member.nextChange()) {
            all.add(change);
        }
        return all;
    }

    @Test
    void aReleasedPartitionIsForgotten() throws Exception {
        var coordinator =
                new FlappingCoordinator(true, heartbeat -> heartbeat < 5 ? Map.of(partition(1), "orders") : Map.of());
        GroupSession member = member(coordinator);
        await().until(() -> coordinator.heartbeats.get() >= 1);
        await().until(() -> member.nextChange() instanceof AssignmentChange.Assigned);
        assertThat(member.topicOf(partition(1))).isEqualTo("orders");

        // Poll, because the session forgets a released partition asynchronously, when it gets its next response.
        await().untilAsserted(() -> {
            releaseAll(member);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> member.topicOf(partition(1)))
                    .withMessageContaining("is not assigned");
        });
        member.leave().get(10, TimeUnit.SECONDS);
    }

    @Test
    void aDeletedTopicKeepsItsLastKnownName() throws Exception {
        var coordinator =
                new FlappingCoordinator(true, heartbeat -> Map.of(partition(1), heartbeat == 1 ? "orders" : ""));
        GroupSession member = member(coordinator);

        await().until(() -> coordinator.heartbeats.get() >= 5);

        assertThat(member.topicOf(partition(1))).isEqualTo("orders");
        member.leave().get(10, TimeUnit.SECONDS);
    }

    @Test
    void confirmCompletesAfterTheMemberHasLeft() throws Exception {
        var coordinator = new FlappingCoordinator(false, heartbeat -> Map.of());
        GroupSession member = member(coordinator);
        member.leave().get(10, TimeUnit.SECONDS);

        // Some of these calls race with the end of the session's loop.
        for (int i = 0; i < 1000; i++) {
            member.confirm().get(10, TimeUnit.SECONDS);
        }
    }
}
