package io.raftlog.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.docs.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * A released version, which {@code tools/release/previous} builds from the git history.
 *
 * @param distribution its directory in the user's cache, which tests must not change
 */
public record PreviousRelease(String version, Path distribution) {
    private static final long BUILD_TIMEOUT_MINUTES = 20;

    /** Returns the latest release, and builds it if it is not cached. Fails with the script's message if that is impossible. */
    public static PreviousRelease get() throws IOException, InterruptedException {
        return of("");
    }

    /** Like {@link #get}, for this version. CI should build only the latest, so only the long tier may name another. */
    public static PreviousRelease of(String version) throws IOException, InterruptedException {
        Path errors = Files.createTempFile("previous-release", ".txt");
        var builder = new ProcessBuilder(
                        Repository.ROOT.resolve("tools/release/previous").toString(), version)
                .redirectError(errors.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process script = builder.start();
        try {
            boolean built = script.waitFor(BUILD_TIMEOUT_MINUTES, TimeUnit.MINUTES) && script.exitValue() == 0;
            assertThat(built)
                    .withFailMessage("tools/release/previous has failed or timed out:%n%s", Files.readString(errors))
                    .isTrue();
            Path distribution = Path.of(script.inputReader().readLine());
            // The directory's name is raftlog-VERSION-COMMIT.
            return new PreviousRelease(distribution.getFileName().toString().split("-")[1], distribution);
        } finally {
            script.descendants().forEach(ProcessHandle::destroy);
            script.destroy();
            Files.delete(errors);
        }
    }
}
