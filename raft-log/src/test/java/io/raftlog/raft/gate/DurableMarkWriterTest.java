package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableMarkWriterTest {
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final int GROUPS = 30;

    @TempDir
    Path directory;

    @Test
    void writingAMarkNeverWaitsForAForce() throws IOException {
        var disk = new HeldDisk();
        List<IOException> failures = new CopyOnWriteArrayList<>();
        List<DurableMark> marks = new ArrayList<>();
        try (var writer = new DurableMarkWriter(failures::add)) {
            for (int group = 0; group < GROUPS; group++) {
                marks.add(DurableMark.open(disk, Files.createDirectory(home(group))));
                writer.keep(marks.get(group));
            }
            disk.holdForces();
            marks.forEach(mark -> mark.advance(new EntryPosition(1, 1)));
            await().atMost(DEADLINE).until(disk::holdsOne);

            marks.forEach(mark -> mark.advance(new EntryPosition(1, 2)));

            // Including the one that is being forced.
            await().atMost(DEADLINE).untilAsserted(() -> {
                for (int group = 0; group < GROUPS; group++) {
                    assertThat(DurableMark.read(home(group))).isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 2)));
                }
            });
            assertThat(disk.holdsOne()).isTrue();
        } finally {
            disk.letAllPass();
            for (DurableMark mark : marks) {
                mark.close();
            }
        }
        assertThat(failures).isEmpty();
    }

    private Path home(int group) {
        return directory.resolve("group-" + group);
    }

    /** A local disk whose forces block until the test releases them. */
    private static final class HeldDisk implements Disk {
        private final Disk disk = new LocalDisk();
        private final CountDownLatch held = new CountDownLatch(1);
        private final CountDownLatch passing = new CountDownLatch(1);
        private volatile boolean holding;

        void holdForces() {
            holding = true;
        }

        boolean holdsOne() {
            return held.getCount() == 0 && passing.getCount() > 0;
        }

        void letAllPass() {
            passing.countDown();
        }

        @Override
        public void createDirectories(Path path) throws IOException {
            disk.createDirectories(path);
        }

        @Override
        public List<String> list(Path path) throws IOException {
            return disk.list(path);
        }

        @Override
        public DiskFile create(Path file) throws IOException {
            return new HeldFile(disk.create(file));
        }

        @Override
        public DiskFile open(Path file) throws IOException {
            return new HeldFile(disk.open(file));
        }

        @Override
        public void rename(Path from, Path to) throws IOException {
            disk.rename(from, to);
        }

        @Override
        public void delete(Path file) throws IOException {
            disk.delete(file);
        }

        @Override
        public void syncDirectory(Path path) throws IOException {
            disk.syncDirectory(path);
        }

        private final class HeldFile implements DiskFile {
            private final DiskFile file;

            HeldFile(DiskFile file) {
                this.file = file;
            }

            @Override
            public long size() throws IOException {
                return file.size();
            }

            @Override
            public void write(List<ByteBuffer> buffers, long position) throws IOException {
                file.write(buffers, position);
            }

            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                return file.read(target, position);
            }

            @Override
            public void force() throws IOException {
                if (holding) {
                    held.countDown();
                    try {
                        passing.await();
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                }
                file.force();
            }

            @Override
            public void truncate(long size) throws IOException {
                file.truncate(size);
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        }
    }
}
