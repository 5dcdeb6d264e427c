package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.raftlog.log.SegmentInfo;
import io.raftlog.partition.ReplicaTiering;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TieringConfigsTest {
    private static Map<String, String> configs(String text) {
        return Splitter.on(' ')
                .omitEmptyStrings()
                .withKeyValueSeparator('=')
                .split(text.replace("ON", "remote.storage.enable=true"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # defaults | before | after | outcome
            '' | '' | ON | ON
            '' | '' | ON cleanup.policy=compact | a compacted topic
            ON | '' | cleanup.policy=compact,delete | OFF
            '' | '' | ON local.retention.ms=2 retention.ms=1 | is more than
            '' | '' | ON local.retention.bytes=-1 retention.bytes=1 | is more than
            '' | '' | local.retention.ms=2 retention.ms=1 | OFF
            ON local.retention.ms=2 | '' | retention.ms=1 | ON
            '' | ON | '' | would delete
            '' | ON | remote.storage.enable=false | would delete
            ON | ON | cleanup.policy=compact | would delete
            '' | ON | remote.log.delete.on.disable=true | DELETE
            '' | ON | ON remote.log.copy.disable=true | READ_ONLY
            '' | ON | ON remote.log.copy.disable=true local.retention.ms=1 | cannot be honoured
            '' | '' | ON remote.copy.lag.ms=2 local.retention.ms=1 | is more than
            '' | '' | ON remote.copy.lag.bytes=2 retention.bytes=1 | is more than
            '' | '' | ON remote.copy.lag.ms=2 retention.ms=-1 | ON
            ON remote.copy.lag.ms=2 | '' | retention.ms=1 | ON
            """)
    void theRulesAreKafkas(String defaults, String before, String own, String outcome) {
        Map<String, String> after = TopicConfigs.inherit(configs(own), configs(defaults));

        assertThat(TieringConfigs.check(configs(before), configs(own), after)
                        .map(Refusal::message)
                        .orElseGet(() -> TieringConfigs.policy(after).mode().name()))
                .contains(outcome);
    }

    @Test
    void tieringNeedsTheSecondLevel() {
        assertThat(TopicConfigs.minLevel(configs("ON"), 3)).isEqualTo(ReplicaTiering.LEVEL);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            remote.copy.lag.ms=9000 | 0
            remote.copy.lag.ms=2500 | 20
            remote.copy.lag.ms=9000 remote.copy.lag.bytes=300 | 10
            remote.copy.lag.ms=-1 local.retention.ms=3500 | 10
            remote.copy.lag.ms=-1 retention.ms=-1 | 0
            remote.copy.lag.ms=9000 local.retention.ms=1500 | 30
            """)
    void aSegmentIsDueForUploadAfterEitherLagOrItsLocalRetention(String set, long dueBelow) {
        List<SegmentInfo> segments = LongStream.rangeClosed(1, 4)
                .mapToObj(n -> new SegmentInfo(10 * n - 10, 10 * n, 100, 1_000 * n, 1_000 * n, n == 4))
                .toList();

        assertThat(TieringConfigs.policy(configs("ON " + set)).uploadEndOffset(segments, 5_000))
                .isEqualTo(dueBelow);
    }

    @Test
    void uploadsWaitOnlyIfNeitherLagIsZero() {
        assertThat(List.of(
                        "",
                        "remote.copy.lag.bytes=1",
                        "remote.copy.lag.ms=1 remote.copy.lag.bytes=0",
                        "remote.copy.lag.ms=1"))
                .map(set -> TieringConfigs.policy(configs("ON " + set)).hasCopyLag())
                .containsExactly(false, false, false, true);
    }

    @Test
    void futureTimestampsKeepNoSegmentOnTheDisk() {
        var future = new SegmentInfo(0, 10, 100, Long.MAX_VALUE, Long.MAX_VALUE, false);
        var fresh = new SegmentInfo(10, 20, 100, 5_000, 5_000, true);

        assertThat(TieringConfigs.policy(configs("ON local.retention.ms=1000"))
                        .localStartOffset(List.of(future, fresh), 5_000))
                .isEqualTo(10);
    }
}
