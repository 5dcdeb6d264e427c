package io.raftlog.tools.cli.debug;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Slow("needs root and unshare")
@EnabledOnOs(OS.LINUX)
@Timeout(120)
class ThreadDumpTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Runs a JVM with a private {@code /tmp}, as systemd does, until its standard input is closed. */
    private static final String PRIVATE_JVM = """
            mount -t tmpfs tmpfs /tmp
            cd /tmp
            echo 'class Idle { public static void main(String[] none) throws Exception {
                System.out.println("running"); System.in.read(); } }' >Idle.java
            exec "$0" -XX:TieredStopAtLevel=1 Idle.java
            """;

    @Test
    void aJvmWithAPrivateTmpAndItsOwnPidsIsDumpedRepeatedly() throws Exception {
        assumeTrue(
                new ProcessBuilder("sh", "-c", "unshare --mount true").start().waitFor() == 0, "needs root");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process namespace = new ProcessBuilder(
                        "unshare", "--mount-proc", "--pid", "--kill-child", "sh", "-ec", PRIVATE_JVM, java)
                .start();
        try {
            assertThat(namespace.inputReader().readLine()).isEqualTo("running");
            long pid = namespace.children().findFirst().orElseThrow().pid();

            assertThat(ThreadDump.of(pid, TIMEOUT)).contains("Full thread dump", "at Idle.main");
            assertThat(ThreadDump.of(pid, TIMEOUT)).contains("Locked ownable synchronizers");
        } finally {
            namespace.destroyForcibly();
        }
    }
}
