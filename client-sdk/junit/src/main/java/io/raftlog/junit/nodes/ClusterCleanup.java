package io.raftlog.junit.nodes;

import io.raftlog.tools.cluster.NodeClassPath;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Destroys a cluster when this JVM exits, even if the JVM is killed. A watchdog shell reads from a pipe, and runs the
 * cleanup when the JVM's end of the pipe closes. If the cluster was already closed normally, there is nothing to clean
 * up.
 */
final class ClusterCleanup implements AutoCloseable {
    /**
     * The shell script. Its first argument is the cluster's directory, and the remaining arguments are the command that
     * destroys the cluster. The script ignores signals, so that it survives a Ctrl-C that stops the tests.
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
                    // Run in the root directory, so that the shell does not keep the user's working directory in use.
                    .directory(new File("/"))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the shell that cleans up the nodes", e);
        }
    }

    /**
     * Closes the pipe, so that the watchdog shell exits. The cluster must already be destroyed, or the shell destroys
     * it.
     */
    @Override
    public void close() {
        try {
            shell.getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the shell that cleans up the nodes", e);
        }
    }
}
