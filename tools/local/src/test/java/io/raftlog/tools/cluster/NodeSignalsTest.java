package io.raftlog.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tools.cluster.LocalCluster.StopOutcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeSignalsTest {
    private static final NodeSignals SIGNALS = new NodeSignals(Duration.ofSeconds(30));
    private static final NodeSignals SHORT_TIMEOUT = new NodeSignals(Duration.ofMillis(1));

    private final List<Process> started = new ArrayList<>();

    @AfterEach
    void endAll() throws InterruptedException {
        for (Process process : started) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void killWaitsForTheExit() throws IOException {
        ProcessIdentity process = start("sleep", "60");

        SIGNALS.kill(1, process);

        assertThat(process.isAlive()).isFalse();
    }

    @Test
    void aPausedProcessStaysAliveAndCanBeResumed() throws IOException {
        ProcessIdentity process = start("sh", "-c", "while :; do :; done");
        for (int time = 0; time < 20; time++) {
            assertThat(process.isPaused()).isFalse();
            assertThat(process.isFullyPaused()).isFalse();

            SIGNALS.pause(1, process);

            assertThat(process.isFullyPaused()).isTrue();
            assertThat(process.isPaused()).isTrue();
            assertThat(process.isAlive()).isTrue();
            SIGNALS.resume(process);
        }
    }

    @Test
    void aPausedProcessStopsGracefully() throws IOException {
        ProcessIdentity process = start("sleep", "60");
        SIGNALS.pause(1, process);

        assertThat(SIGNALS.stop(List.of(Optional.of(process)))).containsExactly(StopOutcome.STOPPED);
        assertThat(process.isAlive()).isFalse();
    }

    @Test
    void aProcessThatIgnoresSigtermIsKilled() throws IOException {
        ProcessIdentity ignoring = startIgnoringSigterm();
        ProcessIdentity gone = start("sleep", "60");
        SIGNALS.kill(2, gone);

        assertThat(SHORT_TIMEOUT.stop(List.of(Optional.of(ignoring), Optional.of(gone), Optional.empty())))
                .containsExactly(StopOutcome.KILLED, StopOutcome.NOT_RUNNING, StopOutcome.NOT_RUNNING);
        assertThat(ignoring.isAlive()).isFalse();
    }

    @Test
    void aReusedPidIsNeverSignalled() throws IOException {
        long pid = start("sleep", "60").pid();
        ProcessIdentity earlier = new ProcessIdentity(pid, "of an earlier process");

        SIGNALS.kill(1, earlier);
        assertThat(SIGNALS.stop(List.of(Optional.of(earlier)))).containsExactly(StopOutcome.NOT_RUNNING);

        assertThat(started.get(0).isAlive()).isTrue();
    }

    private ProcessIdentity start(String... command) throws IOException {
        Process process = new ProcessBuilder(command).start();
        started.add(process);
        return ProcessIdentity.of(process.pid()).orElseThrow();
    }

    /** Starts a process, and waits until it has begun to ignore SIGTERM. */
    private ProcessIdentity startIgnoringSigterm() throws IOException {
        ProcessIdentity process = start("sh", "-c", "trap '' TERM; echo ready; exec sleep 60");
        BufferedReader printed = started.get(started.size() - 1).inputReader();
        assertThat(printed.readLine()).isEqualTo("ready");
        return process;
    }
}
