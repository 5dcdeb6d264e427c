package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MemoryGroupLog;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConfigCapacityTest {
    private static final Map<String, String> LONG = Map.of("retention.ms", " ".repeat(30_000) + "1");

    private final MemoryGroupLog log = new MemoryGroupLog();
    private final ConfigCapacity capacity = new ConfigCapacity();
    private final CompletableFuture<Void> change = new CompletableFuture<>();

    @Test
    void longSettingsAreRefusedAtTheLimitAndOrdinaryOnesAreNot() {
        for (int i = 0; i <= ConfigCapacity.MAX_CHARACTERS / 30_000; i++) {
            log.apply(Commands.alterGroupConfigs("g" + i, LONG, Set.of(), Integer.MAX_VALUE));
        }

        assertThatThrownBy(() -> admit("t", Map.of(), LONG)).isInstanceOf(RequestException.class);
        assertThatThrownBy(() -> admit("t", Map.of(), Map.of("retention.ms", " ".repeat(400) + "1")))
                .isInstanceOf(RequestException.class);
        admit("t", Map.of(), Map.of("retention.ms", "1"));
        admit("g0", LONG, LONG);
    }

    @Test
    void changesInFlightCountUntilTheyEnd() {
        for (int i = 0; i < ConfigCapacity.MAX_CHARACTERS / 30_020; i++) {
            admit("t" + i, Map.of(), LONG);
        }
        assertThatThrownBy(() -> admit("t", Map.of(), LONG)).isInstanceOf(RequestException.class);

        change.completeExceptionally(new IllegalStateException("refused"));
        admit("t", Map.of(), LONG);
    }

    private void admit(String name, Map<String, String> before, Map<String, String> after) {
        capacity.admit(log.images.latest(), name, before, after, () -> change);
    }
}
