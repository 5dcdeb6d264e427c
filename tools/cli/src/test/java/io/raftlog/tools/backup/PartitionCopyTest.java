package io.raftlog.tools.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Copies;
import io.raftlog.model.PartitionId;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests copying a partition that has five keys and is compacted after each write. Each read returns one record. */
class PartitionCopyTest implements Backup.Listener {
    @TempDir
    private Path folder;

    private final NavigableMap<Long, Integer> keysByOffset = new TreeMap<>();
    private final List<Integer> keysRead = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private Runnable afterEachRead = () -> {};
    private long end;

    @Test
    void aKeyThatIsOverwrittenDuringTheCopyIsBackedUp() throws Exception {
        afterEachRead = () -> {
            if (keysRead.size() == 1) {
                write(2);
            }
        };

        copy();

        assertThat(keysRead).containsExactly(0, 1, 3, 4, 2);
        assertThat(warnings).isEmpty();
    }

    @Test
    void aCopyThatCannotKeepUpEndsWithAWarning() throws Exception {
        afterEachRead = () -> IntStream.of((int) end + 100, 2, 2).forEach(this::write);

        copy();

        assertThat(warnings).singleElement().asString().contains("t/0", "may lack keys");
    }

    private void copy() throws Exception {
        IntStream.range(0, 5).forEach(this::write);
        Copies cluster = (Copies) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Copies.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "firstOffset" -> completedFuture(0L);
                    case "endOffset" -> completedFuture(end);
                    case "read" -> completedFuture(read((Long) arguments[1]));
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        PartitionId id = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0);
        new PartitionCopy(cluster, id, "t/0", folder, this, files -> {}).run(true, first -> List.of());
    }

    private void write(int key) {
        keysByOffset.values().remove(key);
        keysByOffset.put(end++, key);
    }

    private ByteBuffer read(long offset) {
        Map.Entry<Long, Integer> record = Objects.requireNonNull(keysByOffset.ceilingEntry(offset));
        keysRead.add(record.getValue());
        RecordBatchBuilder batch = new RecordBatchBuilder(CompressionCodec.NONE, 1_000);
        assertThat(batch.tryAppend(0, null, null, List.of())).isTrue();
        ByteBuffer built = batch.build(-1, (short) -1, -1);
        return ByteBuffer.allocate(built.remaining()).put(built).flip().putLong(0, record.getKey());
    }

    @Override
    public void onRead(int bytes) {
        afterEachRead.run();
    }

    @Override
    public void warn(String line) {
        warnings.add(line);
    }
}
