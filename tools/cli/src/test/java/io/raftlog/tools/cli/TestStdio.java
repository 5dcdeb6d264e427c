package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.cli.command.Stdio;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs commands in this JVM and captures their output. No stream is a terminal. */
public record TestStdio(Stdio stdio, ByteArrayOutputStream out, ByteArrayOutputStream err) {
    public static TestStdio create() {
        return create(Path.of("/nonexistent"), Map.of(), "");
    }

    public static TestStdio create(Path directory, Map<String, String> environment, String input) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Stdio stdio = new Stdio(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                new Stdout(out),
                new PrintWriter(err, true, UTF_8),
                List.of(),
                environment,
                directory,
                directory.resolve("etc/node.properties"));
        return new TestStdio(stdio, out, err);
    }

    /** A copy whose standard output fails every write with this message. */
    Stdio writingTo(String failure) {
        return stdio.withOut(new Stdout(new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException(failure);
            }
        }));
    }

    public int run(String... arguments) {
        return Main.run(stdio, arguments);
    }

    public String stdout() {
        return out.toString(UTF_8);
    }

    public String stderr() {
        return err.toString(UTF_8);
    }
}
