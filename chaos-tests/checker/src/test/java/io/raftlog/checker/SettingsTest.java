package io.raftlog.checker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
    @Test
    void missingAndNullSettingsHaveTheirDefaults() {
        assertThat(Settings.parse("{\"max_gap\":null}")).isEqualTo(Settings.DEFAULT);
    }

    @Test
    void durationsFollowTheUnitOfTheHistory() {
        Settings millis = Settings.parse("{\"time_unit\":\"ms\"}");

        assertThat(Settings.parse("{\"time_unit\":\"ns\"}").duration(16_500_000_123L))
                .isEqualTo("16.5 s");
        assertThat(millis.duration(millis.stallBound())).isEqualTo("30 s");
        assertThat(Settings.DEFAULT.duration(100)).isEqualTo("100 time units");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        {"gap":1}               | there is no setting "gap"
        {"max_gap":1.5}         | max_gap must be an integer
        {"log_start":{"x":"1"}} | log_start of x must be an integer
        {"time_unit":"h"}       | time_unit must be ns, us, ms or s
        {"gapless":0}           | gapless must be true or false
        {"known_errors":[1]}    | each element of known_errors must be a string
        []                      | must be a JSON object
        {} {}                   | not valid JSON
        """)
    void invalidSettingsAreRefused(String json, String message) {
        assertThatThrownBy(() -> Settings.parse(json))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }
}
