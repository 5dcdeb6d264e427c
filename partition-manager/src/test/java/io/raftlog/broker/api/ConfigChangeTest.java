package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.api.ConfigChange.OpType;
import io.raftlog.broker.api.ConfigChange.Operation;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigChangeTest {
    private static final Map<String, String> SET = Map.of("retention.ms", "5", "cleanup.policy", "compact");

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "APPEND; delete; compact,delete",
                "APPEND; compact; compact",
                "SUBTRACT; delete; compact",
                "SUBTRACT; compact; ''",
                "SET; delete; delete"
            })
    void aListIsChangedByItsElements(OpType type, String value, String then) {
        assertThat(change(operation(type, "cleanup.policy", value))).containsEntry("cleanup.policy", then);
    }

    @Test
    void aListThatIsNotSetStartsFromItsDefault() {
        var change = new ConfigChange(List.of(operation(OpType.APPEND, "cleanup.policy", "compact")), false);

        assertThat(change.applyTo(Map.of(), TopicConfigs.definitions()))
                .isEqualTo(Map.of("cleanup.policy", "delete,compact"));
    }

    @Test
    void aSettingThatIsNotSetCanBeDeleted() {
        assertThat(change(operation(OpType.DELETE, "retention.ms", null), operation(OpType.DELETE, "flush.ms", null)))
                .containsOnlyKeys("cleanup.policy");
    }

    @Test
    void replacingAllDeletesTheOtherConfigs() {
        var change = new ConfigChange(List.of(operation(OpType.SET, "retention.ms", "6")), true);

        assertThat(change.applyTo(SET, TopicConfigs.definitions())).isEqualTo(Map.of("retention.ms", "6"));
    }

    @Test
    void invalidOperationsAreRefused() {
        assertThatThrownBy(() -> change(operation(OpType.APPEND, "retention.ms", "6")))
                .isInstanceOfSatisfying(
                        RequestException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG));
        assertThatThrownBy(() -> change(operation(OpType.SET, "retention.ms", null)))
                .isInstanceOfSatisfying(
                        RequestException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_REQUEST));
        assertThatThrownBy(() -> change(
                        operation(OpType.SET, "retention.ms", "6"), operation(OpType.DELETE, "retention.ms", null)))
                .isInstanceOfSatisfying(
                        RequestException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_REQUEST));
    }

    private static Map<String, String> change(Operation... operations) {
        return new ConfigChange(List.of(operations), false).applyTo(SET, TopicConfigs.definitions());
    }

    private static Operation operation(OpType type, String key, @Nullable String value) {
        return new Operation(type, key, value);
    }
}
