package io.raftlog.partition.seed;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaSeedingTest {

    @TempDir
    private Path folder;

    /** The leader's files may be damaged and stay so. */
    @Test
    void afterAFailedAttemptTheNextNodeIsTried() throws Exception {
        List<Integer> asked = new CopyOnWriteArrayList<>();
        SeedSource source = (nodeId, group, atLeastIndex) -> {
            asked.add(nodeId);
            throw new IOException("damaged");
        };

        try (var seeding = new ReplicaSeeding(
                new UUID(1, 1),
                folder.resolve("replica"),
                source,
                () -> Long.MAX_VALUE,
                Runnable::run,
                (directory, manifest, wanted) -> {})) {
            await().until(() -> seeding.ready(List.of(2, 3), 7).isEmpty() && asked.size() >= 3);
        }

        assertThat(asked).startsWith(2, 3, 2);
    }
}
