package io.raftlog.tools.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeTest {
    private static final Path FILE = Path.of("file");

    @TempDir
    Path folder;

    @Test
    void aWriteIsDurableOnlyAfterAForce() throws IOException {
        try (var volume = new Volume(folder, new Object());
                DiskFile file = volume.mount().create(volume.root().resolve(FILE))) {
            file.write(List.of(ByteBuffer.wrap(new byte[] {7})), 0);
            assertThat(volume.read(Volume.View.DURABLE).get(FILE)).isEmpty();

            file.force();
            assertThat(volume.read(Volume.View.DURABLE).get(FILE)).containsExactly(7);
        }
    }

    @Test
    void aFailedWritebackIsReportedOnceAndLeavesItsPagesOnlyInTheCache() throws IOException {
        try (var volume = new Volume(folder, new Object())) {
            DiskFile first = volume.mount().create(volume.root().resolve(FILE));
            first.write(List.of(ByteBuffer.wrap(new byte[] {7})), 0);
            volume.set(Volume.Fault.FAILING_WRITEBACK);
            volume.set(Volume.Fault.NONE);
            volume.crash();
            Path path = volume.root().resolve(FILE);
            DiskFile second = volume.mount().open(path);

            assertThatThrownBy(first::force).hasMessage("the process has ended");
            assertThatThrownBy(second::force).hasMessage(Volume.WRITEBACK_ERROR);
            second.force();
            assertThat(Files.readAllBytes(path)).containsExactly(7);
            ByteBuffer uncached = ByteBuffer.allocate(1);
            volume.mount().openUncached(path).read(uncached, 0);
            assertThat(uncached.array()).containsExactly(0);
            volume.dropCache();
            assertThat(Files.readAllBytes(path)).containsExactly(0);
        }
    }
}
