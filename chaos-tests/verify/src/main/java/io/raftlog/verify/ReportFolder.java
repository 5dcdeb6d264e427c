package io.raftlog.verify;

import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directory with the report of a run.
 *
 * <pre>
 * history.jsonl    the operations of all clients
 * config.json      the checker's settings: raftlog verify history history.jsonl --config config.json
 * verdict.json     the result
 * timeline.svg     the faults, and the acknowledged sends per second
 * repro.txt        how to repeat the run
 * logs/node-N/     the logs of the nodes
 * </pre>
 */
public final class ReportFolder {
    private final Path root;

    private ReportFolder(Path root) {
        this.root = root;
    }

    /** Returns the reason why a report cannot be written to {@code root}, or empty if it can. */
    public static Optional<String> problemWith(Path root) {
        Path existing = root.toAbsolutePath().normalize();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
            return Optional.of(existing + " is not a directory that can be written");
        }
        try (Stream<Path> entries = Files.list(root)) {
            return entries.findAny().map(any -> root + " is not empty: a report needs its own directory");
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(root + " cannot be read: " + e.getMessage());
        }
    }

    /** Creates the directory, or uses an empty one; throws if it contains anything. */
    static ReportFolder create(Path root) throws IOException {
        Optional<String> problem = problemWith(root);
        if (problem.isPresent()) {
            throw new IOException(problem.get());
        }
        Files.createDirectories(root);
        return new ReportFolder(root);
    }

    Path root() {
        return root;
    }

    Path history() {
        return root.resolve("history.jsonl");
    }

    void write(String name, String text) throws IOException {
        Files.writeString(root.resolve(name), text);
    }

    void copyLogs(List<NodeReport> nodes) throws IOException {
        for (NodeReport node : nodes) {
            Path from = node.logFile().getParent();
            Path to = root.resolve("logs").resolve("node-" + node.id());
            Files.createDirectories(to);
            try (Stream<Path> files = Files.list(from)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }
}
