package io.raftlog.tools.admin.report;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
    /** The directory that has the reports by default, relative to the working directory. */
    public static final Path DEFAULT_PARENT = Path.of(".raftlog", "verify");

    public static final String VERDICT = "verdict.json";
    public static final String TIMELINE = "timeline.svg";
    public static final String REPRO = "repro.txt";

    /** The limit of {@link #read}. The timeline of a run of one day has about 12 MB. */
    private static final int MAX_FILE_BYTES = 16 << 20;

    private final Path root;

    private ReportFolder(Path root) {
        this.root = root;
    }

    /**
     * Lists the reports directly in {@code parent}, newest first. Runs that have no verdict yet are left out, and so
     * are symbolic links. The list is empty if {@code parent} does not exist.
     */
    public static List<ReportFolder> in(Path parent) throws IOException {
        if (!Files.isDirectory(parent)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(parent)) {
            return entries.filter(entry -> Files.isDirectory(entry, NOFOLLOW_LINKS))
                    .filter(entry -> Files.isRegularFile(entry.resolve(VERDICT), NOFOLLOW_LINKS))
                    .map(ReportFolder::new)
                    .map(report -> Map.entry(report, report.finished()))
                    .sorted(Map.Entry.<ReportFolder, Instant>comparingByValue().reversed())
                    .map(Map.Entry::getKey)
                    .toList();
        }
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
    public static ReportFolder create(Path root) throws IOException {
        Optional<String> problem = problemWith(root);
        if (problem.isPresent()) {
            throw new IOException(problem.get());
        }
        Files.createDirectories(root);
        return new ReportFolder(root);
    }

    public Path root() {
        return root;
    }

    public String name() {
        return root.getFileName().toString();
    }

    /** When the verdict was written; the epoch if there is none. */
    public Instant finished() {
        return Instant.ofEpochMilli(root.resolve(VERDICT).toFile().lastModified());
    }

    /** Reads the verdict. Throws if it is missing or damaged. */
    public VerifyResult result() throws IOException {
        try {
            return Optional.ofNullable(Json.read(read(VERDICT), VerifyResult.class))
                    .orElseThrow(() -> new IllegalArgumentException("is null"));
        } catch (IllegalArgumentException e) {
            throw new IOException(root.resolve(VERDICT) + " " + e.getMessage(), e);
        }
    }

    /** Reads one of the report's files. Throws if it is a symbolic link, or larger than 16 MiB. */
    public byte[] read(String name) throws IOException {
        try (InputStream in = Files.newInputStream(root.resolve(name), NOFOLLOW_LINKS)) {
            byte[] content = in.readNBytes(MAX_FILE_BYTES + 1);
            if (content.length > MAX_FILE_BYTES) {
                throw new IOException(root.resolve(name) + " is larger than " + Units.bytes(MAX_FILE_BYTES));
            }
            return content;
        }
    }

    public Path history() {
        return root.resolve("history.jsonl");
    }

    public void write(String name, String text) throws IOException {
        Files.writeString(root.resolve(name), text);
    }

    public void copyLogs(List<NodeReport> nodes) throws IOException {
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
