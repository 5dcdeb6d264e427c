package io.raftlog.verify.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Wrong uses of {@code verify --mirror} are refused before any node is started. */
class VerifyMirrorUsageTest {
    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"--faults cut", "--secure", "--upgrade-from old", "--client raftlog", "-b 127.0.0.1:1"})
    void anOptionThatDoesNotFitIsAUsageError(String option) {
        TestStdio run = TestStdio.create(folder, Map.of(), "");

        assertThat(run.run(("verify --mirror " + option).split(" "))).isEqualTo(2);

        assertThat(run.stderr()).startsWith("raftlog: --mirror cannot be combined with ");
    }

    @Test
    void aDirectoryWithoutABrokerIsAUsageError() {
        TestStdio run = TestStdio.create(folder, Map.of(), "");

        assertThat(run.run("verify", "--mirror", ".")).isEqualTo(2);

        assertThat(run.stderr()).startsWith("raftlog: --mirror: there is no Kafka broker in .");
        assertThat(folder).isEmptyDirectory();
    }
}
