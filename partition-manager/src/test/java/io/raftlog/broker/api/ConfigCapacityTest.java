package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MemoryGroupLog;
import io.raftlog.metadata.MetadataImage;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ConfigCapacityTest {
    private static final Map<String, String> LONG = Map.of("retention.ms", " ".repeat(30_000) + "1");

    private final MemoryGroupLog log = new MemoryGroupLog();

    @Test
    void longSettingsAreRefusedAtTheLimitAndOrdinaryOnesAreNot() {
        for (int i = 0; i <= ConfigCapacity.MAX_CHARACTERS / 30_000; i++) {
            log.apply(Commands.alterGroupConfigs("g" + i, LONG, Set.of(), Integer.MAX_VALUE));
        }
        MetadataImage image = log.images.latest();

        assertThatThrownBy(() -> ConfigCapacity.require(image, "t", Map.of(), LONG))
                .isInstanceOf(RequestException.class);
        assertThatThrownBy(() ->
                        ConfigCapacity.require(image, "t", Map.of(), Map.of("retention.ms", " ".repeat(400) + "1")))
                .isInstanceOf(RequestException.class);
        ConfigCapacity.require(image, "t", Map.of(), Map.of("retention.ms", "1"));
        ConfigCapacity.require(image, "g0", LONG, LONG);
    }
}
