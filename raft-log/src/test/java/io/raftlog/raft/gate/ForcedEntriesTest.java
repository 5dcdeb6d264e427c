package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.transport.PeerIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForcedEntriesTest {

    private static final long TERM = 2_000_000;

    @TempDir
    Path folder;

    @Test
    void aTakeoverThatCrashesAfterAnyStepCanBeRepeatedAndKeepsAllRecords() throws Exception {
        Path original = folder.resolve("original");
        try (var partition = new LonePartition(original)) {
            partition.start(ReplicaHistory.NEW);
            partition.append("a");
        }
        Files.delete(original.resolve("raft").resolve(CleanShutdown.FILE));

        for (int completed = 0; completed <= steps(original).size(); completed++) {
            Path crashed = folder.resolve("after-" + completed);
            LonePartition.copy(original, crashed);
            for (RepairStep step : steps(crashed).subList(0, completed)) {
                step.apply(new LocalDisk());
            }

            try (var partition = new LonePartition(crashed)) {
                assertThat(partition.start(ReplicaHistory.HELD_ENTRIES)).isEmpty();
                long term = partition.takeOver(TERM);
                partition.append("b");

                assertThat(term).isGreaterThan(TERM);
                assertThat(partition.takeOver(TERM)).isEqualTo(term);
                assertThat(partition.readAll()).containsExactly("a", "b");
            }
        }
    }

    private static List<RepairStep> steps(Path directory) throws IOException {
        var members = RaftConfigurationProto.newBuilder()
                .addPeers(PeerIds.peer(new RaftMember(1, new NodeAddress("127.0.0.1", 1)))
                        .getRaftPeerProto());
        return ForcedEntries.plan(
                SyntheticRaftLog.scan(LonePartition.raftLog(directory), EntryPosition.NONE),
                EntryPosition.NONE,
                TERM,
                List.of(LogEntryProto.newBuilder()
                        .setConfigurationEntry(members)
                        .build()));
    }
}
