package io.raftlog.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A Raft log with the result that a release had for each entry. Every later build must have the same results, because
 * both apply the same entries during a rolling upgrade.
 *
 * <p>The file is gzipped text, with bytes in Base64. Each line is one of:
 *
 * <pre>
 *   restore SNAPSHOT
 *   apply COMMAND REPLY CRC      the CRC-32C is that of the snapshot after the command
 * </pre>
 *
 * An instance writes one file. Not thread-safe.
 */
public final class RecordedLog implements Closeable {
    /** The directory of a module's logs. It has a directory for each release. */
    public static final Path RELEASES = Path.of("src/test/released");

    /** A replay restarts from a snapshot this often, so state that a snapshot lacks leads to other results. */
    private static final int RESTART_INTERVAL = 97;

    /** A replicated state machine, in terms of its stored formats. */
    public interface Replica {
        /** Returns the reply without spaces, and without the text of messages, which may change. */
        String apply(byte[] command);

        /** Returns the state. Equal states must have equal bytes. */
        byte[] snapshot();

        void restore(byte[] snapshot);

        /** Renders a command for the message of a failure. */
        String describe(byte[] command);
    }

    private final Replica replica;
    private final Writer out;

    /** Begins a log whose results are those of this replica. */
    public RecordedLog(Path directory, String name, Replica replica) throws IOException {
        this.replica = replica;
        Path file = Files.createDirectories(directory).resolve(name + ".log.gz");
        this.out = new OutputStreamWriter(new GZIPOutputStream(Files.newOutputStream(file)), US_ASCII);
    }

    /** The directory for this version's logs if {@code tools/release/freeze} runs the test; otherwise empty. */
    public static Optional<Path> directoryToRecord() {
        return Optional.ofNullable(System.getProperty("raftlog.released.version"))
                .map(RELEASES::resolve);
    }

    /** Applies a command, records it, and returns the reply. */
    public String apply(byte[] command) {
        String reply = replica.apply(command);
        write("apply " + Base64.getEncoder().encodeToString(command) + " " + result(reply, replica));
        return reply;
    }

    /** Replaces the replica's state, and records that. It lets a log begin just below a large limit. */
    public void restore(byte[] snapshot) {
        replica.restore(snapshot);
        write("restore " + Base64.getEncoder().encodeToString(snapshot));
    }

    private void write(String line) {
        try {
            out.write(line + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        out.close();
    }

    /** Replays all logs in and below a directory. Throws {@link AssertionError} at the first other result. */
    public static void replayAll(Path directory, Replica replica) throws IOException {
        List<Path> logs;
        try (Stream<Path> files = Files.walk(directory)) {
            logs = files.filter(Files::isRegularFile).sorted().toList();
        }
        if (logs.isEmpty()) {
            throw new AssertionError("no log in " + directory);
        }
        for (Path log : logs) {
            replay(log, replica);
        }
    }

    private static void replay(Path log, Replica replica) throws IOException {
        try (var in =
                new BufferedReader(new InputStreamReader(new GZIPInputStream(Files.newInputStream(log)), US_ASCII))) {
            int number = 1;
            for (String line = in.readLine(); line != null; line = in.readLine(), number++) {
                String[] fields = line.split(" ", 3);
                byte[] bytes = Base64.getDecoder().decode(fields[1]);
                if (fields[0].equals("restore")) {
                    replica.restore(bytes);
                    continue;
                }
                String actual = result(replica.apply(bytes), replica);
                if (!actual.equals(fields[2])) {
                    throw new AssertionError("""
                            %s, line %d: this build would diverge from the release that recorded the log.
                            The reply and the CRC of the state were "%s", and are now "%s".
                            Decide at the proposer, or only from a new cluster level on: see CONTRIBUTING.md. The command:
                            %s""".formatted(log, number, fields[2], actual, replica.describe(bytes)));
                }
                if (number % RESTART_INTERVAL == 0) {
                    replica.restore(replica.snapshot());
                }
            }
        }
    }

    private static String result(String reply, Replica replica) {
        var crc = new CRC32C();
        crc.update(replica.snapshot());
        return reply + " " + HexFormat.of().toHexDigits((int) crc.getValue());
    }
}
