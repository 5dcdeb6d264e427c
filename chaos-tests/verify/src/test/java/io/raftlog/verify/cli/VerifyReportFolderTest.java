package io.raftlog.verify.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An unusable report directory is refused before any node is started. */
class VerifyReportFolderTest {
    @TempDir
    private Path folder;

    private TestStdio run = TestStdio.create();

    @BeforeEach
    void writeNotes() throws IOException {
        Files.writeString(folder.resolve("notes.txt"), "mine");
        run = TestStdio.create(folder, Map.of(), "");
    }

    @Test
    void aNonEmptyDirectoryIsAUsageError() {
        assertThat(run.run("verify", "--duration", "1s", "--report", ".")).isEqualTo(2);

        assertThat(run.stderr())
                .startsWith("raftlog: --report: ")
                .contains("is not empty: a report needs its own directory");
    }

    @Test
    void aFileOrAPathBelowAFileIsAUsageError() {
        assertThat(run.run("verify", "--duration", "1s", "--report", "notes.txt"))
                .isEqualTo(2);
        assertThat(run.run("verify", "--duration", "1s", "--report", "notes.txt/report"))
                .isEqualTo(2);

        assertThat(run.stderr().lines())
                .hasSize(2)
                .allMatch(line -> line.endsWith("notes.txt is not a directory that can be written"));
    }

    @Test
    void theDirectoryIsCheckedBeforeConnectingToAnExternalCluster() {
        assertThat(run.run("verify", "-b", "127.0.0.1:1", "--report", ".")).isEqualTo(2);
    }
}
