package io.raftlog.junit.nodes;

import io.raftlog.tools.cluster.NodeClassPath;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Destroys the cluster in a directory when this JVM ends, even if it is killed. A shell process reads from a pipe, and
 * notices when the JVM's end of the pipe is closed. Normally the cluster is already destroyed by then.
 */
final class ClusterCleanup implements AutoCloseable {
    /**
     * The shell script. Its first argument is the cluster's directory, and the others are the command that destroys it.
     * It ignores signals, because a Ctrl-C reaches the shell as well as the tests.
     */
    private static final String SCRIPT = """
            trap '' HUP INT TERM
            cat >/dev/null
            [ -e "$1/cluster.json" ] || exit 0
            shift
            exec "$@"
            """;

    private final Process shell;

    private ClusterCleanup(Process shell) {
        this.shell = shell;
    }

    static ClusterCleanup over(Path directory) {
        List<String> command = List.of(
                "sh",
                "-c",
                SCRIPT,
                "raftlog-junit",
                directory.toString(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                NodeClassPath.ofThisBuild(),
                NodeClassPath.MAIN_CLASS,
                "local",
                "destroy",
                "--yes",
                "--data",
                directory.toString());
        try {
            return new ClusterCleanup(new ProcessBuilder(command)
                    // The shell must not keep a directory in use that a user wants to delete.
                    .directory(new File("/"))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the shell that cleans up the nodes", e);
        }
    }

    /** Lets the shell exit. Must be called only after the cluster was destroyed. */
    @Override
    public void close() {
        try {
            shell.getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the shell that cleans up the nodes", e);
        }
    }
}
