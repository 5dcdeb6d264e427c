package io.raftlog.partition.seed;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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
                new LocalDisk(),
                folder.resolve("replica"),
                source,
                () -> Long.MAX_VALUE,
                Runnable::run,
                (directory, manifest, wanted) -> {})) {
            await().until(() -> seeding.ready(List.of(2, 3), 7).isEmpty() && sources.size() >= 3);
        }

        assertThat(sources).startsWith(2, 3, 2);
    }

    @Test
    void aSessionThatOpensAfterCloseWritesNoFiles() throws Exception {
        var opening = new Semaphore(0);
        var resume = new Semaphore(0);
        SeedSource paused = (nodeId, group, atLeastIndex) -> {
            opening.release();
            resume.acquireUninterruptibly();
            return new MemorySession(SeedContent.ofCheckpoint(new EntryPosition(1, 7), ByteBuffer.allocate(1)), 1);
        };
        ExecutorService executor = Executors.newSingleThreadExecutor();
        var seeding = new ReplicaSeeding(
                new UUID(1, 1),
                new LocalDisk(),
                folder.resolve("replica"),
                paused,
                () -> Long.MAX_VALUE,
                executor,
                (directory, manifest, wanted) -> {});
        seeding.ready(List.of(2), 7);
        opening.acquire();

        seeding.close();
        resume.release();
        executor.shutdown();

        assertThat(executor.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        assertThat(folder).isEmptyDirectory();
    }
}
