package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.budget.UserShare;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests applications that use a new group for each run, with 64 partitions and the default retention of a week. */
@Slow("creates and expires thousands of groups")
class OneTimeGroupsTest {
    private static final int PARTITIONS = 64;
    private static final Duration WEEK = Duration.ofDays(7);
    private static final long SHIPPED_HEAP = 512L << 20;

    private final Random random = new Random(1);
    private SimulatedGroups groups = withHeap(SHIPPED_HEAP / 32);

    @Test
    void aBurstIsAcceptedAndEveryGroupKeepsItsOffsets() {
        groups = withHeap(SHIPPED_HEAP);
        for (int i = 0; i < 1_000; i++) {
            assertThat(commits("ci", "once-" + i, i)).isTrue();
        }

        groups.failOver(0, true);
        groups.settle();

        long end = groups.log.image().endOffset();
        IntStream.range(0, 1_000).forEach(i -> assertOffsets("once-" + i, i));
        assertThat(groups.log.image().endOffset()).as("reading writes nothing").isEqualTo(end);
    }

    /** Monitoring reads all groups again and again. */
    @Test
    void readingAPackedGroupCostsNoMoreAfterManyReads() {
        int count = 30;
        IntStream.range(0, count)
                .forEach(i -> assertThat(commits("ci", "once-" + i, i)).isTrue());
        groups.advance(Duration.ofHours(1).toMillis());
        groups.settle();
        var thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long[] allocated = new long[40];
        for (int round = 0; round < allocated.length; round++) {
            long before = thread.getCurrentThreadAllocatedBytes();
            IntStream.range(0, count).forEach(i -> assertOffsets("once-" + i, i));
            allocated[round] = thread.getCurrentThreadAllocatedBytes() - before;
        }

        assertThat(allocated[allocated.length - 1]).isLessThan(allocated[1] * 3 / 2);
    }

    @Test
    void aSmallNodeTakesItsPartOfThemForFiveWeeks() {
        run(35, 1);
    }

    @Test
    @LongRunning("368,000 groups")
    void theShippedHeapTakesAThousandADayForAYear() {
        groups = withHeap(SHIPPED_HEAP);
        run(365, 42);
    }

    private void run(int days, int groupsPerHour) {
        for (int hour = 0; hour < 24 * days; hour++) {
            resume("ci", "hourly", hour, 1);
            resume("ci", "weekly", hour, 7 * 24 - 1);
            resume("shop", "monthly", hour, 31 * 24);
            for (int i = 0; i < groupsPerHour; i++) {
                String id = "test-run-" + new UUID(random.nextLong(), random.nextLong());
                assertThat(commits("ci", id, 1_000_000_000))
                        .as("in hour %d", hour)
                        .isTrue();
                joinAndLeave(id);
            }
            groups.advance(Duration.ofHours(1).toMillis());
            assertThat(pressure().isHigh()).as("a warning in hour %d", hour).isFalse();
        }
    }

    private void resume(String user, String groupId, int hour, int everyHours) {
        if (hour % everyHours == 0) {
            if (hour > 0) {
                assertOffsets(groupId, hour - everyHours);
            }
            assertThat(commits(user, groupId, hour)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFloodIsReportedAndThenSlowedWhileARestingGroupResumes(boolean secured) {
        String flooder = secured ? "User:ci" : UserShare.NO_OWNER;
        String shop = secured ? "User:shop" : UserShare.NO_OWNER;
        assertThat(commits(shop, "resting", 5)).isTrue();
        groups.advance(WEEK.multipliedBy(4).toMillis());

        int afterWarning = 0;
        for (int i = 0; commits(flooder, "flood-" + i, 1_000_000_000); i++) {
            afterWarning += pressure().isHigh() ? 1 : 0;
        }
        groups.advance(60_000);

        assertThat(afterWarning).isGreaterThan(10);
        assertThat(pressure().holder()).isEqualTo(flooder);
        assertOffsets("flood-0", 1_000_000_000);
        assertOffsets("resting", 5);
        assertThat(commits(shop, "resting", 6)).isTrue();

        groups.advance(WEEK.toMillis());
        assertThat(pressure().isHigh()).isFalse();
        assertThat(commits(flooder, "later", 1)).isTrue();
    }

    @Test
    void theHistoriesOfManyDeploymentsDoNotFillTheHeap() {
        for (int service = 0; service < 30; service++) {
            for (int deployment = 0; deployment < RebalanceHistory.MAX_ENTRIES / 2; deployment++) {
                joinAndLeave("service-" + service);
            }
        }

        assertThat(pressure().isHigh()).isFalse();
        assertThat(groups.await(groups.coordinator().history("service-0"))).isNotEmpty();
    }

    private static SimulatedGroups withHeap(long heap) {
        return new SimulatedGroups(PARTITIONS, GroupLimits.ofHeap(heap, 1_000), WEEK);
    }

    private void joinAndLeave(String groupId) {
        for (int epoch : List.of(GroupCoordinator.JOIN_EPOCH, GroupCoordinator.LEAVE_EPOCH)) {
            groups.await(SimulatedGroups.send(
                    groups.coordinator(),
                    SimulatedGroups.heartbeatRequest(new UUID(1, 1), epoch, Set.of())
                            .setGroupId(groupId)));
        }
    }

    /** Returns false if the client is told to retry. */
    private boolean commits(String owner, String groupId, long offset) {
        List<Offset> offsets = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> groups.offset(partition, offset))
                .toList();
        var response = groups.coordinator()
                .commit(new Commit(groupId, Optional.empty(), offsets, false, Optional.empty(), owner));
        Optional<Refusal> refusal = groups.awaitRefusal(response)
                .or(() -> response.join().values().stream().findAny());
        refusal.ifPresent(why -> assertThat(why.code()).isEqualTo(ErrorCode.BUSY));
        return refusal.isEmpty();
    }

    private void assertOffsets(String groupId, long expected) {
        assertThat(groups.await(groups.coordinator().offsets(groupId, Optional.empty()))
                        .offsets()
                        .values())
                .as(groupId)
                .hasSize(PARTITIONS)
                .allMatch(offset -> offset.offset() == expected);
    }

    private BudgetPressure pressure() {
        HostedGroups.Usage usage = groups.usage();
        return usage.groups().ratio() > usage.offsets().ratio() ? usage.groups() : usage.offsets();
    }
}
