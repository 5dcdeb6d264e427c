package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the class data sharing archives, which speed up startup, are used. The JVM silently ignores an archive
 * that is missing or does not match.
 */
@Slow("needs the class archives that the profile full dumps")
class ClassArchivesTest {
    private static final long DEADLINE_SECONDS = 60;
    private static final String MAPPED = "source: shared objects file (top)";

    @TempDir
    Path folder;

    @Test
    void commandsAndNodesUseTheClassArchivesOfTheBuild() throws Exception {
        assumeTrue(Repository.distribution().isPresent(), "only mvn verify packages the distribution");
        Path distribution = Repository.distribution().orElseThrow();
        Path dumped = distribution.resolveSibling("class-archives.log");
        assumeTrue(Files.exists(dumped), "only mvn -P full verify dumps class archives");
        Path launcher = distribution.resolve("bin/raftlog");

        assertThat(dumped).content().as("the output of the training run").doesNotContain("raftlog: no ");
        assertThat(run(launcher, "version"))
                .containsPattern("io\\.raftlog\\.tools\\.cli\\.Main .*\\Q" + MAPPED + "\\E");
        assertThat(run(launcher, "server", "start", "--help"))
                .containsPattern("io\\.raftlog\\.tools\\.cli\\.Main .*\\Q" + MAPPED + "\\E");
    }

    private String run(Path launcher, String... arguments) throws IOException, InterruptedException {
        Path printed = Files.createTempFile(folder, "printed", ".txt");
        String[] command = new String[arguments.length + 1];
        command[0] = launcher.toString();
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(printed.toFile());
        builder.environment().put("RAFTLOG_JAVA_OPTS", "-Xlog:class+load");
        // A plugin's jar extends the class path with which the archive was dumped.
        builder.environment()
                .put(
                        "RAFTLOG_PLUGINS",
                        LoginPlugin.writeJar(folder).resolveSibling(".").toString());
        Process process = builder.start();
        assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(Files.readString(printed)).isZero();
        return Files.readString(printed);
    }
}
