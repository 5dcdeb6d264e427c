package io.raftlog.raft.workaround;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncedDirectoryTest {
    private final AtomicInteger syncs = new AtomicInteger();
    private final Disk disk = (Disk) Proxy.newProxyInstance(
            Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                assertThat(method.getName()).isEqualTo("syncDirectory");
                syncs.incrementAndGet();
                return null;
            });

    @TempDir
    Path directory;

    @Test
    void aRenamedFileIsSyncedAndAnUnchangedDirectoryIsNot() throws IOException {
        Path written = Files.createFile(directory.resolve("raft-meta.tmp"));
        var synced = new SyncedDirectory(disk, directory);
        await().until(() -> !syncsAgain(synced));

        Files.move(written, directory.resolve("raft-meta"));

        assertThat(syncsAgain(synced)).isTrue();
    }

    private boolean syncsAgain(SyncedDirectory synced) throws IOException {
        int before = syncs.get();
        synced.settle();
        return syncs.get() > before;
    }
}
