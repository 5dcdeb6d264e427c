package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.PartitionId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeletedTopicsTest {
    private static final PartitionId OLD = new PartitionId(new UUID(1, 0), 3);
    private static final PartitionId RECENT = new PartitionId(new UUID(2, 0), 0);
    private static final PartitionId LIVE = new PartitionId(new UUID(3, 0), 0);

    @Test
    void onlyTheFilesOfTopicsThatWereDeletedLongAgoAreLeftovers(@TempDir Path data) throws IOException {
        var deleted = new DeletedTopics(List.of(data.resolve("wiped"), data));
        deleted.add(OLD.topicId(), 0);
        deleted.add(RECENT.topicId(), 6);
        List<Path> left = List.of(
                data.resolve("partitions/" + OLD.asUuid()),
                data.resolve("raft/" + OLD.asUuid()),
                data.resolve("raft/quarantined/" + OLD.asUuid() + "-again-7"));
        for (Path directory : left) {
            Files.createDirectories(directory);
        }
        Files.createDirectories(data.resolve("partitions/" + RECENT.asUuid()));
        Files.createDirectories(data.resolve("partitions/" + LIVE.asUuid()));

        assertThat(deleted.leftovers(Duration.ofNanos(5), 10)).containsExactlyInAnyOrderElementsOf(left);
    }

    @Test
    void filesThatARollbackBringsBackAreAsOldAsTheirReturn(@TempDir Path data) throws IOException {
        var deleted = new DeletedTopics(List.of(data));
        deleted.add(OLD.topicId(), 0);
        assertThat(deleted.leftovers(Duration.ofNanos(5), 8)).isEmpty();

        Path back = Files.createDirectories(data.resolve("partitions/" + OLD.asUuid()));

        assertThat(deleted.leftovers(Duration.ofNanos(5), 10)).isEmpty();
        assertThat(deleted.leftovers(Duration.ofNanos(5), 13)).containsExactly(back);
    }
}
