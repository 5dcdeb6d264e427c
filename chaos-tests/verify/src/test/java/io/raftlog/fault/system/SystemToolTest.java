package io.raftlog.fault.system;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class SystemToolTest {
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @Test
    void theOutputIsReturnedOrIsPartOfTheFailure() {
        assertThat(SystemTool.run("sh", "-c", "echo well; echo done >&2")).isEqualTo("well\ndone");
        assertThatThrownBy(() -> SystemTool.run("sh", "-c", "echo no such disk; exit 3"))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("no such disk");
    }

    /** The test's command hangs without printing or closing its output, like {@code umount} on an unresponsive disk. */
    @Test
    @Timeout(120)
    void aProgramThatHangsIsKilledAndReported() {
        Set<ProcessHandle> before = children();

        assertThatThrownBy(() -> SystemTool.run(SHORT, Map.of(), List.of("sleep", "600")))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("sleep 600 did not finish");

        await().atMost(DEADLINE).until(() -> before.containsAll(children()));
    }

    private static Set<ProcessHandle> children() {
        return ProcessHandle.current().children().collect(toSet());
    }
}
