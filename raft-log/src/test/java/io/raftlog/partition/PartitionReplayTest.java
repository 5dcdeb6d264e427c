package io.raftlog.partition;

import io.raftlog.format.Format;
import io.raftlog.replay.RecordedLog;
import io.raftlog.replay.ReplayCoverage;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** This build applies a partition's log of every release as that release did. Never record a release's log again. */
class PartitionReplayTest {
    private static final String APPLIED_CLASSES = "io\\.raftlog\\.(partition\\.(?!v1\\.)|log\\.remote\\.).*";

    private static final String EXCUSED = """
            PartitionCheckpoint.<init>  4  a damaged checkpoint
            RemoteSegments.<init>       3  only level 3 sets endsEarly
            RemoteSegments.plus         6  only level 3 sets endsEarly
            ProducerSequence.read       1  a damaged checkpoint
            ProducerTable$Cursor.next   4  a damaged checkpoint
            PartitionState.producers    1  only a leader has a speculative state
            Ranges.overlapping          1  only a leader asks for an empty range
            PackedRanges.within         2  a container without rules; see PackedRangesProperties
            """;

    @BeforeAll
    static void recordThisVersionIfAsked() throws IOException {
        for (Path directory : RecordedLog.directoryToRecord().stream().toList()) {
            PartitionRecorder.record(directory, Format.NEWEST_LEVEL);
        }
    }

    @Test
    void everyEntryHasTheResultThatItHadInItsRelease() throws Exception {
        ReplayCoverage.assertReleasesReplay(PartitionReplayer.class, APPLIED_CLASSES, EXCUSED);
    }

    @Test
    @Slow("records a log as tools/release/freeze does")
    void theLogOfThisBuildReplaysAcrossCheckpoints(@TempDir Path directory) throws IOException {
        PartitionRecorder.record(directory, Format.NEWEST_LEVEL);

        RecordedLog.replayAll(directory, new PartitionReplayer());
    }
}
