package io.raftlog.tools.cli.local;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "logs",
        description = "Print the end of a node's log, or of every node's.",
        footer = {"", "-o json, like jsonl, prints an object for each line: node, line."})
final class LocalLogs extends LocalSubcommand {
    private static final long POLL_INTERVAL_MS = 200;

    /** The JSON representation of a log line. */
    private record LogLine(int node, String line) {}

    @Parameters(arity = "0..1", paramLabel = "N", description = "The node id. Default: all.")
    @Nullable
    Integer node;

    @Option(
            names = {"-n", "--lines"},
            paramLabel = "COUNT",
            description = "The number of lines of each log. Default: ${DEFAULT-VALUE}.")
    int lines = 50;

    @Option(
            names = {"-f", "--follow"},
            description = "Print new lines as they are written, until Ctrl-C. Needs a node.")
    boolean follow;

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        LocalCluster cluster = cluster();
        if (follow && node == null) {
            throw CommandFailure.usage("-f follows one node", "name it:  raftlog local logs 1 -f");
        }
        for (LocalCluster.NodeReport report : cluster.nodes()) {
            if (node == null || node == report.id()) {
                cluster.logTail(report.id(), lines).forEach(line -> print(report.id(), line));
            }
        }
        if (node != null) {
            Path log = cluster.node(node).logFile();
            if (!Files.exists(log)) {
                throw CommandFailure.of(ErrorCode.NOT_FOUND, "node " + node + " has written no log yet");
            }
            if (follow) {
                follow(node, log);
            }
        }
        return ExitCode.OK;
    }

    /**
     * Prints new lines as the log grows. If the file shrinks, it was rolled over, and the new file is read from its
     * beginning.
     */
    private void follow(int nodeId, Path log) throws IOException, InterruptedException {
        Stdout out = stdio().out();
        out.flushToReader();
        long position = Files.size(log);
        byte[] buffer = new byte[8192];
        ByteArrayOutputStream partialLine = new ByteArrayOutputStream();
        while (true) {
            try (RandomAccessFile in = new RandomAccessFile(log.toFile(), "r")) {
                if (in.length() < position) {
                    position = 0;
                    partialLine.reset();
                }
                in.seek(position);
                for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
                    printLines(nodeId, buffer, read, partialLine);
                    position += read;
                }
            }
            out.flushToReader();
            Thread.sleep(POLL_INTERVAL_MS);
        }
    }

    /**
     * Prints each complete line, and keeps the remainder for the next call.
     *
     * @param partialLine the bytes after the last line feed
     */
    private void printLines(int nodeId, byte[] bytes, int length, ByteArrayOutputStream partialLine) {
        for (int i = 0; i < length; i++) {
            if (bytes[i] == '\n') {
                print(nodeId, partialLine.toString(StandardCharsets.UTF_8));
                partialLine.reset();
            } else {
                partialLine.write(bytes[i]);
            }
        }
    }

    private void print(int nodeId, String line) {
        if (output().format().isText()) {
            stdio().out().line(node == null ? "node " + nodeId + "  " + line : line);
        } else {
            output().printNext(new LogLine(nodeId, line));
        }
    }
}
