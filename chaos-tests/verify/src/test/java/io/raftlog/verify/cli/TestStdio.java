package io.raftlog.verify.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.cli.Main;
import io.raftlog.tools.cli.command.Stdio;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The standard streams and the environment of a command in a test. Captures the output; no stream is a terminal. */
record TestStdio(Stdio stdio, ByteArrayOutputStream out, ByteArrayOutputStream err) {
    static TestStdio create() {
        return create(Path.of("/nonexistent"), Map.of(), "");
    }

    static TestStdio create(Path directory, Map<String, String> environment, String input) {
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

    /** Returns streams in which each write to standard output fails with the given message. */
    Stdio writingTo(String failure) {
        return stdio.withOut(new Stdout(new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException(failure);
            }
        }));
    }

    int run(String... arguments) {
        return Main.run(stdio, arguments);
    }

    String printed() {
        return out.toString(UTF_8);
    }

    String stderr() {
        return err.toString(UTF_8);
    }
}
