package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.journal.Vote;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Slow("repeats a takeover with a crash at each step")
class TakeoverTest {

    private static final long TERM = 2_000_000;

    @TempDir
    Path folder;

    /** The term is made durable first, and then all entries at once. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTakeoverThatCrashesCanBeRepeatedAndKeepsAllRecords(boolean termIsDurable) throws Exception {
        try (var partition = new LonePartition(folder)) {
            partition.start(ReplicaHistory.NEW);
            partition.append("a");
        }
        Files.delete(folder.resolve("raft").resolve(CleanShutdown.FILE));
        if (termIsDurable) {
            VoteFile.open(new LocalDisk(), LonePartition.raftLog(folder)).save(new Vote(TERM, ""));
        }

        try (var partition = new LonePartition(folder)) {
            assertThat(partition.start(ReplicaHistory.HELD_ENTRIES)).isEmpty();
            long term = partition.takeOver(TERM);
            partition.append("b");

            assertThat(term).isGreaterThan(TERM);
            assertThat(partition.takeOver(TERM)).isEqualTo(term);
            assertThat(partition.readAll()).containsExactly("a", "b");
        }
    }
}
