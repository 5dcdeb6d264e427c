package io.raftlog.fault.clock;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tools.cluster.NodePreload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeClocksTest {
    private static final int NODE = 2;
    /** The tolerance is much longer than reading a clock takes, and much shorter than any jump in this test. */
    private static final long TOLERANCE_MS = 60_000;

    @TempDir
    private Path folder;

    private NodeClocks clocks = NodeClocks.NONE;
    private @Nullable Process process;

    /** Prints the wall clock and the monotonic clock for each line of input. */
    static final class ClockPrinter {
        public static void main(String[] args) throws IOException {
            var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            while (requests.readLine() != null) {
                System.out.println(System.currentTimeMillis() + " " + System.nanoTime() / 1_000_000);
            }
        }
    }

    private record Times(long wallMs, long monotonicMs) {}

    private Process start() throws IOException {
        assumeTrue(NodeClocks.unavailable().isEmpty(), () -> "no adjustable clocks: " + NodeClocks.unavailable());
        var preload = new NodePreload(folder);
        clocks = NodeClocks.install(Map.of(NODE, preload));
        var builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        ClockPrinter.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().putAll(preload.environment());
        process = builder.start();
        return process;
    }

    @AfterEach
    void end() {
        if (process != null) {
            process.destroyForcibly();
        }
    }

    @Test
    void theWallClockOfARunningProcessJumpsButItsMonotonicClockDoesNot() throws Exception {
        Process printer = start();
        try (Writer requests = printer.outputWriter(UTF_8);
                BufferedReader responses = printer.inputReader(UTF_8)) {
            Times first = query(requests, responses);
            assertThat(first.wallMs() - System.currentTimeMillis()).isBetween(-TOLERANCE_MS, TOLERANCE_MS);

            for (Duration jump : new Duration[] {
                Duration.ofHours(30), Duration.ofHours(-30).minusNanos(1), Duration.ofMillis(3_600_999), Duration.ZERO
            }) {
                clocks.set(NODE, jump);

                Times times = query(requests, responses);
                assertThat(times.wallMs() - System.currentTimeMillis() - jump.toMillis())
                        .isBetween(-TOLERANCE_MS, TOLERANCE_MS);
                assertThat(times.monotonicMs() - first.monotonicMs()).isBetween(0L, TOLERANCE_MS);
            }
        }
    }

    @Test
    void theClockOfAnUnknownNodeCannotBeSet() {
        assertThatThrownBy(() -> clocks.set(NODE + 1, Duration.ofHours(1)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("node 3");
    }

    private static Times query(Writer requests, BufferedReader responses) throws IOException {
        requests.write("?\n");
        requests.flush();
        String[] times = responses.readLine().split(" ");
        return new Times(Long.parseLong(times[0]), Long.parseLong(times[1]));
    }
}
