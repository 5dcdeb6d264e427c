package io.raftlog.raft.workaround;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Resets the two files in which Ratis would keep a group's vote and members. raftlog keeps both in files of its own.
 *
 * <p>Defect: Ratis reads these files whatever the Raft log is. They have no checksum, and are replaced even if the new
 * file could not be written. One damaged file keeps the whole server from starting. Ratis 3.3.0 · Upstream: none found ·
 * Test: {@code TornVotesTest}
 */
public final class RatisFiles {
    private static final byte[] NO_VOTE = "term=0\nvotedFor=\n".getBytes(US_ASCII);

    private RatisFiles() {}

    /** Call this each time before Ratis opens a group's directory. Nothing needs to be durable. */
    public static void reset(Path groupDirectory) throws IOException {
        Path current = Files.createDirectories(groupDirectory.resolve("current"));
        Files.deleteIfExists(current.resolve("raft-meta.conf"));
        Path vote = current.resolve("raft-meta");
        if (vote.toFile().length() != NO_VOTE.length || !Arrays.equals(Files.readAllBytes(vote), NO_VOTE)) {
            Files.write(vote, NO_VOTE);
        }
    }
}
