package io.raftlog.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.v1.MetadataDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Node 1 compares. A state is a number here. */
class MetadataComparisonTest {
    private final MetadataComparison comparison = new MetadataComparison(1);
    private final Map<Integer, MetadataDigest> digests = new HashMap<>();
    private final Set<Integer> reporting = new HashSet<>(Set.of(2, 3));
    private Set<Integer> voters = Set.of(1, 2, 3);
    private int leaderId = 2;
    private long appliedIndex;
    private long nowNanos;

    @Test
    void aVoterDeletesNothingUntilAMajorityHasConfirmedItsState() {
        report(1, 10, 7);
        assertThat(comparison.isTrusted()).isFalse();

        report(2, 10, 7);
        assertThat(comparison.isTrusted()).isTrue();
    }

    @Test
    void aNodeThatIsOutvotedSaysSoUntilALaterComparisonAgrees() {
        report(1, 10, 8);
        report(2, 10, 7);
        assertThat(comparison.notices()).isEmpty();
        report(3, 10, 7);
        assertThat(notice()).contains("node 1 differs from that of nodes [2, 3] at index 10", "stop node 1");

        report(1, 20, 9);
        assertThat(comparison.isOutvoted()).isTrue();
        assertThat(comparison.isTrusted()).isFalse();

        report(2, 20, 9);
        assertThat(comparison.notices()).isEmpty();
        assertThat(comparison.isTrusted()).isTrue();
    }

    @Test
    void aDifferenceStaysIfTheOtherVotersStopReporting() {
        report(1, 10, 8);
        report(2, 10, 7);
        report(3, 10, 7);

        digests.clear();
        reporting.clear();
        report(1, 20, 8);

        assertThat(comparison.isOutvoted()).isTrue();
    }

    @Test
    void aNodeOfTheMajorityIsNeverReportedWhicheverDigestArrivesFirst() {
        report(1, 10, 7);
        report(2, 10, 8);
        assertThat(comparison.notices()).isEmpty();
        report(3, 10, 7);
        assertThat(comparison.notices()).isEmpty();
        assertThat(comparison.isTrusted()).isTrue();
    }

    @Test
    void withoutAMajorityADifferenceIsReportedButNobodyIsToldToRebuild() {
        reporting.remove(3);
        report(1, 10, 7);
        report(2, 10, 8);
        assertThat(notice()).contains("nodes [2]", "no majority").doesNotContain("stop node");

        report(3, 10, 9);
        assertThat(notice()).contains("nodes [2, 3]", "no majority");
        assertThat(comparison.isOutvoted()).isFalse();
        assertThat(comparison.isTrusted()).isFalse();
    }

    @Test
    void onlyTheVotersDigestsOfTheSameEntryCount() {
        reporting.clear();
        digests.put(2, digest(9, 8));
        digests.put(3, digest(10, 8).toBuilder().setId(99).build());
        digests.put(4, digest(10, 8));
        report(1, 10, 7);

        assertThat(comparison.notices()).isEmpty();
        assertThat(comparison.isTrusted()).as("no other voter can report").isTrue();
    }

    @Test
    void anObserverNeedsNoConfirmationButIsOutvotedToo() {
        voters = Set.of(2, 3, 4);
        update();
        assertThat(comparison.isTrusted()).isTrue();

        report(1, 10, 8);
        report(2, 10, 7);
        report(3, 10, 7);
        assertThat(comparison.isOutvoted()).isTrue();
    }

    @Test
    void aNodeAsksUntilItsFirstComparisonAndThenOnlyALeaderWithNewEntriesAsks() {
        leaderId = 0;
        assertThat(update()).isFalse();
        leaderId = 2;
        assertThat(update()).isTrue();
        assertThat(update()).isFalse();
        assertThat(updateAfter(MetadataComparison.RETRY_BACKOFF)).isTrue();
        report(1, 10, 7);
        report(2, 10, 7);

        appliedIndex = 11;
        assertThat(updateAfter(MetadataComparison.INTERVAL)).isFalse();
        leaderId = 1;
        assertThat(update()).isTrue();
        assertThat(updateAfter(MetadataComparison.RETRY_BACKOFF)).isFalse();

        report(1, 11, 7);
        assertThat(updateAfter(MetadataComparison.INTERVAL)).isFalse();
    }

    private void report(int nodeId, long index, int state) {
        if (nodeId == 1) {
            comparison.setOwn(digest(index, state));
        } else {
            digests.put(nodeId, digest(index, state));
        }
        update();
    }

    private static MetadataDigest digest(long index, int state) {
        return MetadataDigest.newBuilder()
                .setId(index)
                .setIndex(index)
                .addParts(state)
                .build();
    }

    private boolean updateAfter(Duration time) {
        nowNanos += time.toNanos();
        return update();
    }

    private boolean update() {
        return comparison.update(
                new MetadataComparison.Observation(voters, digests, reporting, leaderId, appliedIndex), nowNanos);
    }

    private String notice() {
        return comparison.notices().stream()
                .map(StatusNotice::message)
                .findAny()
                .orElseThrow();
    }
}
