package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionIndexTest {
    private final Random random = new Random(1);
    private final Disk disk = new LocalDisk();
    private final List<AbortedTransaction> added = new ArrayList<>();
    private final TransactionIndex.Source source;
    private TransactionIndex index = new TransactionIndex();

    TransactionIndexTest(@TempDir Path folder) {
        source = new TransactionIndex.Source(folder.resolve("index"), disk::open);
    }

    @Test
    void aSearchFindsWhatAListHasAfterAnySavesTruncationsAndRestarts() throws IOException {
        for (int round = 0; round < 500; round++) {
            addRandom(random.nextInt(3 * TransactionIndex.PAGE_ENTRIES));
            long end = randomMarker() + random.nextInt(2);
            int step = random.nextInt(4);
            if (step > 0) {
                saveBelow(step == 1 ? Long.MAX_VALUE : end);
            }
            if (step == 3) {
                try (DiskFile file = disk.open(source.path())) {
                    index = TransactionIndex.read(file, 0, Long.MAX_VALUE).orElseThrow();
                }
            }
            if (step != 2) {
                index.truncateTo(end, source);
                added.removeIf(each -> each.lastOffset() >= end);
            }

            long from = randomMarker() + random.nextInt(3) - 1;
            assertThat(from(from))
                    .isEqualTo(added.stream()
                            .filter(each -> each.lastOffset() >= from)
                            .toList());
        }
    }

    @Test
    void aMillionSavedTransactionsTakeLessThan64KiBOfHeap() throws IOException {
        for (long first = 0; first < 1_000_000 * 1_000L; first += 1_000) {
            index.add(new AbortedTransaction(random.nextInt(1_000), first, first + 500, first + 501));
        }

        saveBelow(Long.MAX_VALUE);

        assertThat(index.heapBytes()).isLessThan(64 << 10);
    }

    @Test
    void aPageThatChangesOrVanishesIsReportedEvenAfterTheNextSave() throws IOException {
        addRandom(2 * TransactionIndex.PAGE_ENTRIES);
        saveBelow(Long.MAX_VALUE);
        byte[] bytes = Files.readAllBytes(source.path());
        bytes[TransactionIndex.ENTRY_BYTES - 1] ^= 1;
        Files.write(source.path(), bytes);
        saveBelow(Long.MAX_VALUE);

        assertThatThrownBy(() -> from(0)).isInstanceOf(CorruptLogException.class);

        Files.delete(source.path());
        assertThatThrownBy(() -> from(0)).isInstanceOf(CorruptLogException.class);
    }

    private void saveBelow(long offset) throws IOException {
        Path temporary = Disk.temporary(source.path());
        try (DiskFile file = disk.create(temporary)) {
            Runnable evict = index.writeBelow(offset, source, file);
            disk.rename(temporary, source.path());
            evict.run();
        }
    }

    private void addRandom(int count) {
        for (int i = 0; i < count; i++) {
            long marker = (added.isEmpty() ? 0 : added.get(added.size() - 1).lastOffset()) + 1 + randomOfUpTo(40);
            var transaction =
                    new AbortedTransaction(randomOfUpTo(63), Math.max(0, marker - randomOfUpTo(44)), marker, 0);
            index.add(transaction);
            added.add(transaction);
        }
    }

    private long randomOfUpTo(int bits) {
        return random.nextLong() >>> (Long.SIZE - 1 - random.nextInt(bits));
    }

    private long randomMarker() {
        return added.isEmpty() ? 1 : added.get(random.nextInt(added.size())).lastOffset();
    }

    private List<AbortedTransaction> from(long offset) throws IOException {
        List<AbortedTransaction> found = new ArrayList<>();
        try (TransactionIndex.Cursor cursor = index.from(offset, source)) {
            for (AbortedTransaction entry = cursor.next(); entry != null; entry = cursor.next()) {
                found.add(entry);
            }
        }
        return found;
    }
}
