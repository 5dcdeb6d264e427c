package io.raftlog.tools.cli.command;

import io.raftlog.tools.admin.output.Stdout;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The process environment of a command: standard streams, environment variables and working directory.
 *
 * @param terminals the names of the streams ({@code in}, {@code out}, {@code err}) that are attached to a terminal
 * @param serviceConfiguration the path of the node service's configuration file, which may not exist
 */
public record Stdio(
        InputStream in,
        Stdout out,
        PrintWriter err,
        List<String> terminals,
        Map<String, String> environment,
        Path directory,
        Path serviceConfiguration) {

    /** Returns the environment of this process. The launcher script reports which streams are terminals. */
    public static Stdio ofProcess() {
        return new Stdio(
                System.in,
                Stdout.ofProcess(),
                new PrintWriter(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                List.of(System.getProperty("raftlog.terminals", "").split(",")),
                System.getenv(),
                Path.of("").toAbsolutePath(),
                Path.of("/etc/raftlog/node.properties"));
    }

    /** A copy with another standard output. */
    public Stdio withOut(Stdout other) {
        return new Stdio(in, other, err, terminals, environment, directory, serviceConfiguration);
    }

    /** Returns an environment variable, unless it is blank. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
    }

    /** Returns whether the user can be prompted for input. */
    boolean isInteractive() {
        return terminals.contains("in") && terminals.contains("err");
    }

    /** Whether a progress bar can be drawn. */
    boolean hasErrorTerminal() {
        return terminals.contains("err");
    }
}
