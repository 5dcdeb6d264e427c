package io.raftlog.raft.workaround;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.impl.ServerState;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.util.MemoizedCheckedSupplier;
import org.apache.ratis.util.SizeInBytes;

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
        ServerState state = ((RaftServerImpl) replica).getState();
        if (state.raftStorage.isInitialized()) {
            state.raftStorage.get().close();
        }
        state.raftStorage = MemoizedCheckedSupplier.valueOf(() -> new FilelessStorage(groupDirectory));
        // Ratis expects the storage to have been created.
        state.raftStorage.get();
    }

    /** Only names a group's directory, and writes and locks nothing in it. */
    private static final class FilelessStorage extends RaftStorageImpl {
        FilelessStorage(Path directory) {
            super(directory.toFile(), SizeInBytes.ZERO, StartupOption.RECOVER, CorruptionPolicy.getDefault());
        }

        @Override
        public void writeRaftConfiguration(LogEntryProto configuration) {}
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
