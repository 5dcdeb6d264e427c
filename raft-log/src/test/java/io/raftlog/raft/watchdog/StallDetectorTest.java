package io.raftlog.raft.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
    private static final int MAX_STALLED_CHECKS = 5;
    private static final UUID GROUP = new UUID(17, 42);
    private static final UUID OTHER = new UUID(17, 43);

    private final StallDetector detector = new StallDetector(MAX_STALLED_CHECKS);

    @Test
    void anIdleGroupRaisesNoAlarm() {
        assertThat(checks(100, group(GROUP, 7, 7, 7, 7))).isEmpty();
    }

    @Test
    void aGroupThatAppliesSlowlyRaisesNoAlarm() {
        for (int applied = 0; applied < 20; applied++) {
            assertThat(checks(MAX_STALLED_CHECKS, group(GROUP, 100, 100, 100, applied)))
                    .isEmpty();
        }
    }

    @Test
    void committedEntriesThatAreNeverAppliedRaiseAnAlarm() {
        assertThat(checks(MAX_STALLED_CHECKS, group(GROUP, 9, 9, 9, 7))).isEmpty();

        assertThat(detector.check(List.of(group(OTHER, 3, 3, 3, 3), group(GROUP, 12, 12, 11, 7))))
                .hasValueSatisfying(stall -> {
                    assertThat(stall.group()).isEqualTo(GROUP);
                    assertThat(stall.reason()).contains("none is applied", "entry 7 of 11");
                });
    }

    @Test
    void applyingThatCaughtUpOnceResetsTheStallCount() {
        assertThat(checks(MAX_STALLED_CHECKS, group(GROUP, 9, 9, 9, 7))).isEmpty();
        assertThat(checks(1, group(GROUP, 9, 9, 9, 9))).isEmpty();

        assertThat(checks(MAX_STALLED_CHECKS, group(GROUP, 12, 12, 11, 9))).isEmpty();
    }

    @Test
    void entriesThatNeverReachTheDiskRaiseAnAlarm() {
        assertThat(checks(MAX_STALLED_CHECKS, group(GROUP, 9, 8, 8, 8))).isEmpty();

        assertThat(checks(1, group(GROUP, 10, 8, 8, 8)))
                .hasValueSatisfying(
                        stall -> assertThat(stall.reason()).contains("none reaches the disk", "entry 8 of 10"));
    }

    /** On a slow disk, each of a thousand new groups may be queued for more than half a minute. */
    @Test
    void aGroupMayWaitLongerWhileOthersMakeProgress() {
        for (int step = 0; step < MAX_STALLED_CHECKS + 20; step++) {
            assertThat(detector.check(busy(200, step))).isEmpty();
        }

        assertThat(detector.check(busy(200, MAX_STALLED_CHECKS + 20))).isPresent();
    }

    /**
     * The stall threshold grows with the number of waiting groups. It must not shrink for the last group as the queue
     * drains.
     */
    @Test
    void theLastGroupMayWaitUntilAllOthersWereServed() {
        int groups = 200;
        for (int served = 0; served < groups; served += 10) {
            int done = served;
            assertThat(detector.check(IntStream.range(0, groups)
                            .mapToObj(i -> group(new UUID(18, i), 9, i < done ? 9 : 8, 8, 8))
                            .toList()))
                    .isEmpty();
        }
    }

    @Test
    void theLimitIsNotRaisedIfNoGroupMakesProgress() {
        for (int i = 0; i < MAX_STALLED_CHECKS; i++) {
            assertThat(detector.check(busy(200, 0))).isEmpty();
        }

        assertThat(detector.check(busy(200, 0))).isPresent();
    }

    /** Groups that all have entries to write, of which only the first group makes progress. */
    private static List<GroupProgress> busy(int groups, int written) {
        return IntStream.range(0, groups)
                .mapToObj(i -> group(new UUID(18, i), 999, i == 0 ? written : 8, 8, 8))
                .toList();
    }

    @Test
    void aStepThatNeverEndsRaisesAnAlarmButManyShortOnesDoNot() {
        for (int step = 0; step < 20; step++) {
            assertThat(checks(MAX_STALLED_CHECKS, inStep(step))).isEmpty();
        }

        assertThat(checks(1, inStep(19))).hasValueSatisfying(stall -> {
            assertThat(stall.reason()).contains("steps to run, and none ends");
            assertThat(stall.persists()).accepts(inStep(19)).rejects(inStep(20), inStep(-1));
        });
    }

    private static GroupProgress inStep(long step) {
        return new GroupProgress(GROUP, false, false, 7, 7, 7, 7, step);
    }

    @Test
    void aReplicaThatIsBeingReplacedNeedNotApply() {
        assertThat(checks(100, new GroupProgress(GROUP, false, true, 9, 9, 9, 7, 3)))
                .isEmpty();
    }

    @Test
    void aClosedGroupRaisesAnAlarmUnlessItIsBeingRemoved() {
        var closed = new GroupProgress(GROUP, true, false, -1, -1, -1, -1, -1);
        assertThat(checks(1, closed)).isEmpty();
        assertThat(detector.check(List.of())).isEmpty();

        assertThat(checks(1, closed)).isEmpty();
        assertThat(checks(1, closed))
                .hasValueSatisfying(stall -> assertThat(stall.reason()).contains("closed"));
    }

    private static GroupProgress group(UUID id, long last, long flushed, long committed, long applied) {
        return new GroupProgress(id, false, false, last, flushed, committed, applied, -1);
    }

    /** Runs {@code count} checks with the same progress, and returns the result of the last one. */
    private Optional<StallDetector.Stall> checks(int count, GroupProgress progress) {
        Optional<StallDetector.Stall> stall = Optional.empty();
        for (int i = 0; i < count; i++) {
            stall = detector.check(List.of(progress));
        }
        return stall;
    }
}
