package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.raftlog.log.SegmentInfo;
import io.raftlog.partition.ReplicaTiering;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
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

    @Test
    void futureTimestampsKeepNoSegmentOnTheDisk() {
        var future = new SegmentInfo(0, 10, 100, Long.MAX_VALUE, Long.MAX_VALUE, false);
        var fresh = new SegmentInfo(10, 20, 100, 5_000, 5_000, true);

        assertThat(TieringConfigs.policy(configs("ON local.retention.ms=1000"))
                        .localStartOffset(List.of(future, fresh), 5_000))
                .isEqualTo(10);
    }
}
