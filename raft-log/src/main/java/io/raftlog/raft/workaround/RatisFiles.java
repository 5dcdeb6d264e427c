package io.raftlog.raft.workaround;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.FilelessRaftStorage;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.MemoizedCheckedSupplier;

/**
 * Keeps Ratis away from the files in which it would store a group's vote and members. raftlog keeps both in files of its own.
 *
 * <p>Defect: Ratis reads these files whatever the Raft log is. They have no checksum, and are replaced even if the new
 * file could not be written. One damaged file keeps the whole server from starting. Ratis also forces the members in each term, and
 * lists the directories of all groups for each group that it opens. Ratis 3.3.1 · Upstream: none found ·
 * Test: {@code TornVotesTest}
 */
public final class RatisFiles {
    private static final byte[] NO_VOTE = "term=0\nvotedFor=\n".getBytes(US_ASCII);

    private RatisFiles() {}

    /**
     * Keeps Ratis from writing a replica's members. If the replica is not started yet, Ratis also reads and locks nothing in its directory, and
     * does not list the directories of all groups to find it.
     */
    public static void detach(RaftServer.Division replica, Path groupDirectory) throws IOException {
        var storage =
                (MemoizedCheckedSupplier<?, ?>) RatisInternals.get(RatisInternals.get(replica, "state"), "raftStorage");
        if (storage.isInitialized()) {
            ((RaftStorage) storage.getUnchecked()).close();
        }
        RatisInternals.set(
                storage.getClass().getSuperclass(), storage, "value", new FilelessRaftStorage(groupDirectory.toFile()));
    }

    /** Call this each time before Ratis opens a group's directory. Nothing needs to be durable. */
    public static void reset(Path groupDirectory) throws IOException {
        Path current = Files.createDirectories(groupDirectory.resolve("current"));
        Files.deleteIfExists(current.resolve("raft-meta.conf"));
        // Ratis writes a new group's first members here before it can be detached. It would refuse to open the group
        // with others.
        Files.deleteIfExists(current.resolve("raft-meta.bootstrap"));
        Path vote = current.resolve("raft-meta");
        if (vote.toFile().length() != NO_VOTE.length || !Arrays.equals(Files.readAllBytes(vote), NO_VOTE)) {
            Files.write(vote, NO_VOTE);
        }
    }
}
