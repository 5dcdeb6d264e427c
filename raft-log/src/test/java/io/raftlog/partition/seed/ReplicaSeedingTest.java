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

    /** The first node's files may be permanently damaged, so retrying only that node might never succeed. */
    @Test
    void afterAFailedAttemptTheNextNodeIsTried() throws Exception {
        List<Integer> sources = new CopyOnWriteArrayList<>();
        SeedSource source = (nodeId, group, atLeastIndex) -> {
            sources.add(nodeId);
            throw new IOException("damaged");
        };

        try (var seeding = new ReplicaSeeding(
                new UUID(1, 1),
                folder.resolve("replica"),
                source,
                () -> Long.MAX_VALUE,
                Runnable::run,
                (directory, manifest, wanted) -> {})) {
            await().until(() -> seeding.ready(List.of(2, 3), 7).isEmpty() && sources.size() >= 3);
        }

        assertThat(sources).startsWith(2, 3, 2);
    }
}
