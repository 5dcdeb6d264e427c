package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.v1.RemoteChange;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RemoteSegmentsTest {
    private static RemoteSegment segment(long base, long end, int generation) {
        return new RemoteSegment(base, end, end, 100, 1, Long.MAX_VALUE, Long.MAX_VALUE, generation, -1);
    }

    @Test
    void onlyAnUploadThatContinuesTheListIsListed() {
        RemoteSegments listed = RemoteSegments.NONE.plus(segment(0, 10, 0), 3);

        assertThat(RemoteSegments.NONE.plus(segment(4, 10, 0), 3)).isEqualTo(RemoteSegments.NONE);
        assertThat(listed.plus(segment(0, 20, 0), 3)).isEqualTo(listed);
        assertThat(listed.plus(segment(11, 20, 0), 3)).isEqualTo(listed);
        assertThat(listed.plus(segment(10, 20, 2), 3).ownedEnds()).isEqualTo(Map.of(0, 10L, 2, 20L));
    }

    @Test
    void anUploadCompletesASegmentThatWasListedEarlyButNotOneThatWasTruncated() {
        RemoteSegments whole = RemoteSegments.NONE.plus(segment(0, 10, 0), 0);
        RemoteSegments truncated = whole.cutTo(0, 5);
        RemoteSegments early = RemoteSegments.NONE.withEarly(whole.uploadsFor(0, 5));

        assertThat(truncated.plus(segment(0, 10, 0), 0)).isEqualTo(truncated);
        assertThat(RemoteSegments.of(early.toProto()).plus(segment(0, 10, 0), 0))
                .isEqualTo(whole);
    }

    @Test
    void anUploadThatRetentionHasOvertakenIsOnlyOwned() {
        assertThat(RemoteSegments.NONE.plus(segment(0, 10, 0), 10))
                .isEqualTo(new RemoteSegments(List.of(), Map.of(0, 10L), false));
    }

    @Test
    void aLongListIsRestoredInCommandsThatFit() {
        var manifest = new RemoteSegments(
                LongStream.range(0, 2_500)
                        .mapToObj(i -> segment(10 * i, 10 * i + 10, 0))
                        .toList(),
                Map.of(0, 25_000L),
                false);
        RemoteSegments state = RemoteSegments.LOST;
        long start = 24_005;
        while (state.startLost()) {
            RemoteChange.Restored change = manifest.toRestore(13, start);
            assertThat(change.getSerializedSize()).isLessThan(100 << 10);
            state = state.after(RemoteSegments.of(change.getOlder()), start).orElseThrow();
            start = change.getLogStartOffset();
        }

        assertThat(start).isEqualTo(13);
        assertThat(state.segments()).isEqualTo(manifest.cutTo(13, 24_005).segments());
        assertThat(state.ownedEnds())
                .as("the later objects may be the last copy of their records")
                .isEqualTo(Map.of(0, 24_010L));
    }
}
