package io.raftlog.log.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillFileTest {
    @TempDir
    private Path folder;

    private final List<DiskFile> created = new ArrayList<>();

    @Test
    void eachBucketReturnsWhatWasAddedToItAndTheDirectoryStaysEmpty() throws IOException {
        try (SpillFile file = filled()) {
            assertThat(folder).isEmptyDirectory();
            for (int bucket = 0; bucket < 3; bucket++) {
                assertThat(read(file, bucket))
                        .containsExactlyInAnyOrderElementsOf(LongStream.iterate(bucket, i -> i < 1_000, i -> i + 3)
                                .boxed()
                                .toList());
            }
            assertThat(read(file, 3)).isEmpty();
        }
    }

    /** A changed offset would remove the newest record of a key. */
    @Test
    void aDamagedBlockIsNotUsed() throws IOException {
        try (SpillFile file = filled()) {
            created.get(0).write(List.of(ByteBuffer.wrap(new byte[] {-1})), 20);

            assertThatIOException()
                    .isThrownBy(() -> read(file, 0))
                    .withMessageContaining("wrong CRC in the block at byte 0");
        }
    }

    private SpillFile filled() throws IOException {
        var local = new LocalDisk();
        var disk = (Disk) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(local, arguments);
                    if (result instanceof DiskFile file) {
                        created.add(file);
                    }
                    return result;
                });
        var file = new SpillFile(disk, folder.resolve("spill.tmp"), 4, 0, bytes -> {});
        for (int i = 0; i < 1_000; i++) {
            file.add(i % 3, i);
        }
        file.seal();
        return file;
    }

    private static List<Long> read(SpillFile file, int bucket) throws IOException {
        List<Long> values = new ArrayList<>();
        file.read(bucket, tuples -> {
            while (tuples.hasRemaining()) {
                values.add(tuples.get());
            }
            return true;
        });
        return values;
    }
}
