package io.raftlog.raft.gate;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableMarkWriterTest {
    private static final int GROUPS = 30;

    @TempDir
    Path directory;

    @Test
    void writingAMarkNeverWaitsForAForce() throws IOException {
        var disk = new BlockingDisk();
        List<IOException> failures = new CopyOnWriteArrayList<>();
        List<DurableMark> marks = new ArrayList<>();
        try (var writer = new DurableMarkWriter(failures::add)) {
            for (int group = 0; group < GROUPS; group++) {
                marks.add(DurableMark.open(disk, Files.createDirectory(directoryOf(group))));
                writer.register(marks.get(group));
            }
            disk.blockForces();
            marks.forEach(mark -> mark.advance(new EntryPosition(1, 1)));
            await().until(disk::isBlocked);

            marks.forEach(mark -> mark.advance(new EntryPosition(1, 2)));

            // All marks are written, including the mark whose force is blocked.
            await().untilAsserted(() -> {
                for (int group = 0; group < GROUPS; group++) {
                    assertThat(DurableMark.read(new LocalDisk(), directoryOf(group)))
                            .isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 2)));
                }
            });
            assertThat(disk.isBlocked()).isTrue();
        } finally {
            disk.release();
            for (DurableMark mark : marks) {
                mark.close();
            }
        }
        assertThat(failures).isEmpty();
    }

    private Path directoryOf(int group) {
        return directory.resolve("group-" + group);
    }

    /** A local disk whose forces block until the test releases them. */
    private static final class BlockingDisk extends ForwardingDisk {
        private final CountDownLatch blocked = new CountDownLatch(1);
        private final CountDownLatch released = new CountDownLatch(1);
        private volatile boolean blocking;

        void blockForces() {
            blocking = true;
        }

        boolean isBlocked() {
            return blocked.getCount() == 0 && released.getCount() > 0;
        }

        void release() {
            released.countDown();
        }

        @Override
        protected void onForce() throws IOException {
            if (blocking) {
                blocked.countDown();
                try {
                    released.await();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
        }
    }
}
