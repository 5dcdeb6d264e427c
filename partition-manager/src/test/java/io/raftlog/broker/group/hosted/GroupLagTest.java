package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.ORIGIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.ServingGate;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.CoordinatorAccess;
import io.raftlog.broker.group.GroupConsumptionRate;
import io.raftlog.broker.group.GroupHeartbeats;
import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupLagHandler;
import io.raftlog.broker.group.GroupLagHandler.Lag;
import io.raftlog.broker.group.GroupLagHandler.PartitionLag;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The reported lag of a group is never too small. Each of three partitions has the records 10 to 19. */
class GroupLagTest {
    private static final UUID MEMBER = new UUID(5, 1);

    private final SimulatedGroups groups = new SimulatedGroups(3);
    private OptionalInt unreadable = OptionalInt.empty();

    @Test
    void aGroupThatEndedBeforeItsFirstCommitHasAllRecordsBeforeIt() {
        join();
        leave();

        assertThat(lag().records()).isEqualTo(30);
    }

    @Test
    void partitionsThatTheGroupNeverCameToCountAsUnread() {
        int epoch = join();
        groups.given(groups.commit(groups.coordinator(), Optional.of(new MemberEpoch(MEMBER, epoch)), 1, 14, false));
        leave();

        assertThat(lag().partitions()).extracting(PartitionLag::records).containsExactly(10L, 6L, 10L);
        assertThat(lag().records()).isEqualTo(26);
    }

    @Test
    void aSumWithSomethingUnknownIsUnknown() {
        join();
        unreadable = OptionalInt.of(2);

        assertThat(lag().partitions()).extracting(PartitionLag::records).containsExactly(10L, 10L, -1L);
        assertThat(lag().records()).isEqualTo(-1);
        assertThat(lag().behindMs()).isEqualTo(-1);
        assertThat(lag().caughtUpInMs()).isEqualTo(-1);
    }

    @Test
    void theLagOfManyGroupsDoesNotFillTheCoordinatorsQueue() {
        List<String> ids = Collections.nCopies(10_001, GROUP);
        join();

        var lags = handler().handle(ids);
        var commit = groups.coordinator().commit(new Commit("other", Optional.empty(), ORIGIN, List.of(), false));

        assertThat(groups.given(commit).refused()).isEmpty();
        assertThat(groups.given(lags)).hasSameSizeAs(ids).allMatch(named -> named.lag() instanceof Answer.Given<Lag>);
    }

    private int join() {
        return groups.given(groups.beat(groups.coordinator(), MEMBER, GroupHeartbeats.JOIN, Set.of()))
                .memberEpoch();
    }

    private void leave() {
        groups.given(groups.beat(groups.coordinator(), MEMBER, GroupHeartbeats.LEAVE, Set.of()));
    }

    private Lag lag() {
        return ((Answer.Given<Lag>)
                        groups.given(handler().handle(List.of(GROUP))).get(0).lag())
                .value();
    }

    private GroupLagHandler handler() {
        ServingGate gate = new ServingGate();
        gate.open();
        MetadataAccess metadata = new MetadataAccess(
                new NoGroup(), groups.log.images, Duration.ZERO, (delay, action) -> () -> {}, Runnable::run);
        return new GroupLagHandler(
                new CoordinatorAccess(1, groups.coordinator(), metadata, gate),
                new Logs(),
                new GroupConsumptionRate(() -> 0));
    }

    private final class Logs implements LeaderQueries {
        @Override
        public CompletableFuture<Answer<TimedOffset>> offset(PartitionId partition, OffsetPosition position) {
            return CompletableFuture.completedFuture(
                    unreadable.isPresent() && unreadable.getAsInt() == partition.partition()
                            ? Answer.refused(ErrorCode.NOT_READY, "no leader", "")
                            : Answer.of(new TimedOffset(position instanceof OffsetPosition.Earliest ? 10 : 20, 0)));
        }

        @Override
        public CompletableFuture<Answer<Long>> timestampAt(PartitionId partition, long offset) {
            return CompletableFuture.completedFuture(Answer.of(offset));
        }
    }

    /** Nothing is changed in this test. */
    private static final class NoGroup implements MetadataGroup {
        @Override
        public CompletableFuture<MetadataReply> propose(Command command) {
            throw new AssertionError(command);
        }

        @Override
        public int leaderId() {
            return 1;
        }
    }
}
