package io.raftlog.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;

/**
 * A temporary PostgreSQL server with logical replication, and a {@code psql} session on it. Debian's
 * {@code pg_virtualenv} removes the server when the session ends, and the session also ends if this JVM is killed.
 *
 * <p>For one thread at a time.
 */
final class Postgres implements AutoCloseable {
    private static final String DONE = "done ";

    private final Process session;
    private final Writer statements;
    private final BufferedReader output;

    Postgres() throws IOException {
        session = new ProcessBuilder(
                        "env", "pg_virtualenv", "-t", "-o", "wal_level=logical", "psql", "-X", "-v", "ON_ERROR_STOP=1")
                .redirectErrorStream(true)
                .start();
        statements = session.outputWriter(UTF_8);
        output = session.inputReader(UTF_8);
    }

    /** Returns the value of a libpq environment variable in the session, such as {@code PGPORT}. */
    String variable(String name) throws IOException {
        return send("\\echo '" + DONE + "'`echo $" + name + "`");
    }

    /** Executes a statement, and blocks until it is committed. */
    void execute(String statement) throws IOException {
        send(statement + ";\n\\echo '" + DONE + "'");
    }

    /** Sends the input to {@code psql}, and returns the rest of the output line that begins with {@link #DONE}. */
    private String send(String input) throws IOException {
        statements.write(input + "\n");
        statements.flush();
        StringBuilder printed = new StringBuilder();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(DONE)) {
                return line.substring(DONE.length());
            }
            printed.append(line).append('\n');
        }
        throw new IOException("psql has exited:\n" + printed + Programs.INSTALL_ADVICE);
    }

    @Override
    public void close() throws IOException, InterruptedException {
        statements.close();
        session.waitFor();
    }
}
