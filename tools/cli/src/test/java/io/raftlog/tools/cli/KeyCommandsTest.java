package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tools.admin.output.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyCommandsTest {
    @TempDir
    private Path folder;

    @Test
    void initWritesAPrivateFileOnceAndCaPrintsNoKey() throws IOException {
        TestStdio run = TestStdio.create(folder, Map.of(), "");

        assertThat(run.run("security", "init")).isZero();
        String written = Files.readString(file());
        assertThat(run.run("security", "init")).isEqualTo(ExitCode.USAGE.number());
        assertThat(run.run("security", "ca")).isZero();

        assertThat(file()).hasContent(written);
        assertThat(mode()).isEqualTo("rw-------");
        assertThat(run.stdout())
                .endsWith(ClusterAuthority.read(file()).certificatesPem())
                .doesNotContain("PRIVATE");
    }

    @Test
    void rotateAsksBeforeItCanCutAnybodyOffAndKeepsTheMode() throws IOException {
        TestStdio run = TestStdio.create(folder, Map.of(), "");
        assertThat(run.run("security", "init")).isZero();
        Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r-----"));
        var old = ClusterAuthority.read(file()).certificates();

        assertThat(run.run("security", "rotate")).isZero();
        for (int step = 2; step <= 3; step++) {
            assertThat(run.run("security", "rotate")).isEqualTo(ExitCode.USAGE.number());
            assertThat(run.run("security", "rotate", "--yes")).isZero();
        }

        assertThat(ClusterAuthority.read(file()).certificates()).hasSize(1).doesNotContainAnyElementsOf(old);
        assertThat(mode()).isEqualTo("rw-r-----");
    }

    private Path file() {
        return folder.resolve("cluster.pem");
    }

    private String mode() throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file()));
    }
}
