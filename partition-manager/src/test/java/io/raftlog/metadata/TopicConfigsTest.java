package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopicConfigsTest {
    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact", "compact,delete", "delete,compact", " compact , delete "})
    void aCleanupPolicyIsOneOrBoth(String policy) {
        assertThat(TopicConfigs.check(Map.of("cleanup.policy", policy), 3)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "cleanup.policy,shrink",
                "retention.ms,-2",
                "segment.bytes,1024",
                "segment.ms,0",
                "delete.retention.ms,-1",
                "min.compaction.lag.ms,soon",
                "max.compaction.lag.ms,0",
                "min.cleanable.dirty.ratio,1.5",
            })
    void anInvalidValueIsRefusedWithItsKey(String key, String value) {
        assertThat(TopicConfigs.check(Map.of(key, value), 3)).hasValueSatisfying(refusal -> {
            assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_CONFIG);
            assertThat(refusal.message()).contains(key).contains(value);
        });
    }

    @Test
    void anEmptyCleanupPolicyKeepsEverythingButAnEmptyElementIsRefused() {
        Map<String, String> none = Map.of("cleanup.policy", "");

        assertThat(TopicConfigs.check(none, 3)).isEmpty();
        assertThat(TopicConfigs.hasRetention(none) || TopicConfigs.isCompacted(none))
                .isFalse();
        assertThat(TopicConfigs.check(Map.of("cleanup.policy", "compact,,delete"), 3))
                .isPresent();
    }

    @Test
    void aValueThatKafkasProtocolCannotCarryIsRefused() {
        String key = "leader.replication.throttled.replicas";
        String longest = "0:" + "1".repeat(Short.MAX_VALUE - 2);

        assertThat(TopicConfigs.check(Map.of(key, longest), 3)).isEmpty();
        assertThat(TopicConfigs.check(Map.of(key, longest + "1"), 3))
                .hasValueSatisfying(refusal -> assertThat(refusal.message()).contains(key, "32767 bytes"));
    }

    @Test
    void aLongRunOfWhitespaceIsValidAroundACommaAndOtherwiseNeverReachesKafkasParser() {
        String spaces = " \t".repeat(5_000);

        assertThat(TopicConfigs.check(Map.of("cleanup.policy", "compact" + spaces + ",delete"), 3))
                .isEmpty();
        assertThat(TopicConfigs.check(Map.of("cleanup.policy", "a" + spaces + "b"), 3))
                .hasValueSatisfying(refusal -> assertThat(refusal.message()).contains("a b"));
    }

    @Test
    void effectiveValuesLackTheSpacesThatKafkaAllowsAroundThem() {
        Map<String, String> set = Map.of("retention.ms", " 1000 ");

        assertThat(TopicConfigs.check(set, 3)).isEmpty();
        assertThat(TopicConfigs.effective(set, 3, Map.of())).containsEntry("retention.ms", "1000");
    }

    @Test
    void theMinimumCompactionLagCannotExceedTheMaximum() {
        assertThat(TopicConfigs.check(Map.of("min.compaction.lag.ms", "10", "max.compaction.lag.ms", "9"), 3))
                .hasValueSatisfying(refusal -> assertThat(refusal.message())
                        .contains("min.compaction.lag.ms 10")
                        .contains("max.compaction.lag.ms 9"));
    }

    @ParameterizedTest
    @CsvSource({
        "message.timestamp.type,BrokerTime,LogAppendTime",
        "min.insync.replicas,3,on 2 of 3 replicas",
    })
    void anUnsupportedValueIsRefusedWithTheReason(String key, String value, String reason) {
        assertThat(TopicConfigs.check(Map.of(key, value), 3))
                .hasValueSatisfying(
                        refusal -> assertThat(refusal.message()).contains(key).contains(reason));
    }

    @Test
    void settingsWithoutEffectAreAcceptedAndIgnored() {
        Map<String, String> ofKafkasTools = Map.of(
                "compression.type",
                "producer",
                "message.timestamp.type",
                "CreateTime",
                "min.insync.replicas",
                "1",
                "flush.messages",
                "1",
                "preallocate",
                "false",
                "index.interval.bytes",
                " 4096",
                "file.delete.delay.ms",
                "10");

        assertThat(TopicConfigs.check(ofKafkasTools, 3)).isEmpty();
        assertThat(TopicConfigs.checkHonoured(ofKafkasTools)).isEmpty();
        assertThat(TopicConfigs.effective(ofKafkasTools, 3, Map.of()))
                .isEqualTo(TopicConfigs.effective(Map.of(), 3, Map.of()))
                .containsEntry("min.insync.replicas", "2")
                .doesNotContainKeys("flush.messages", "preallocate");
    }

    @Test
    void topicSettingsOverrideNodeDefaultsWhichOverrideKafkasDefaults() {
        assertThat(TopicConfigs.effective(
                        Map.of("retention.ms", "-1"), 3, Map.of("segment.bytes", "2000000", "retention.ms", "5")))
                .containsEntry("retention.ms", "-1")
                .containsEntry("segment.bytes", "2000000")
                .containsEntry("cleanup.policy", "delete")
                .containsEntry("delete.retention.ms", "86400000");
    }
}
