package io.raftlog.fault.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.tools.cluster.ProcessIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class DutyCycleTest {
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final Duration FOREVER = Duration.ofHours(1);

    private Process process;
    private ProcessIdentity throttled;

    @BeforeEach
    void start() throws IOException {
        process = new ProcessBuilder("sleep", "600").start();
        throttled = ProcessIdentity.of(process.pid()).orElseThrow();
    }

    @AfterEach
    void kill() {
        process.destroyForcibly();
    }

    @Test
    void theProcessRunsAndStopsInTurn() {
        try (DutyCycle cycle = DutyCycle.start(process.pid(), SHORT, SHORT)) {
            eventually(throttled::isPaused);
            eventually(() -> !throttled.isPaused());
            eventually(throttled::isPaused);
        }

        assertThat(throttled.isPaused()).isFalse();
    }

    @Test
    void theProcessIsResumedWhenTheJvmThatThrottlesItIsKilled() throws IOException {
        Process jvm = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Throttler.class.getName(),
                        Long.toString(process.pid()))
                .start();
        try {
            eventually(throttled::isPaused);
        } finally {
            jvm.toHandle().destroyForcibly();
        }

        eventually(() -> !throttled.isPaused());
        assertThat(throttled.isAlive()).isTrue();
    }

    static final class Throttler {
        private Throttler() {}

        public static void main(String[] pid) throws IOException {
            try (DutyCycle cycle = DutyCycle.start(Long.parseLong(pid[0]), SHORT, FOREVER)) {
                System.in.readAllBytes();
            }
        }
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(1)).until(condition);
    }
}
