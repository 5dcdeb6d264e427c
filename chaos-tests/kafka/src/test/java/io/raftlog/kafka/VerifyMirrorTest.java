package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tier.LongRunning;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code raftlog verify --mirror} from the distribution. Each run has a new seed, which its output names. */
@LongRunning("two clusters and two mirrors, which are all killed and started again")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class VerifyMirrorTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void theHistoryOfAMoveFromKafkaIsValid() throws Exception {
        assertValid("--mirror=" + System.getProperty("java.class.path"));
    }

    @Test
    void theHistoryOfAMoveFromRaftlogIsValid() throws Exception {
        assertValid("--mirror");
    }

    @Test
    void theHistoryOfAMoveIntoTieredTopicsIsValid() throws Exception {
        assertValid("--mirror", "--tiered");
    }

    private void assertValid(String... options) throws Exception {
        Path raftlog = Path.of(System.getProperty("raftlog.test.distribution"), "bin", "raftlog");
        Path output = folder.resolve("output");
        List<String> command = new ArrayList<>(List.of(raftlog.toString(), "verify", "--report", "reports/move"));
        command.addAll(List.of(options));
        Process verify = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int exitCode = verify.waitFor();
            System.out.print(Files.readString(output));
            assertThat(exitCode).as(Files.readString(output)).isZero();
        } finally {
            verify.destroy();
        }
        VerifyResult result = ReportFolder.in(folder.resolve("reports")).get(0).result();
        assertThat(result.faults()).containsOnlyKeys("kill", "kill-mirror", "kill-source");
    }
}
