package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.HeapShare;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionIndexTest {
    private final Random random = new Random(1);
    private final TransactionIndex index = new TransactionIndex();
    private final List<AbortedTransaction> added = new ArrayList<>();

    @Test
    void aSearchFindsWhatAListOfTheTransactionsHas() {
        for (int round = 0; round < 200; round++) {
            addRandom(random.nextInt(200));
            long from = randomMarker() + random.nextInt(3) - 1;
            long to = Math.max(from, randomMarker()) + 1;

            assertThat(overlapping(index, from, to))
                    .isEqualTo(added.stream()
                            .filter(each -> each.lastOffset() >= from && each.firstOffset() < to)
                            .toList());

            long end = randomMarker() + random.nextInt(2);
            index.truncateTo(end);
            added.removeIf(each -> each.lastOffset() >= end);
        }
    }

    @Test
    void aFileOfSeveralChunksHasTheTransactionsBelowItsOffset(@TempDir Path folder) throws IOException {
        addRandom(5_000);
        long end = added.get(4_500).lastOffset();

        try (DiskFile file = new LocalDisk().create(folder.resolve("index"))) {
            index.writeBelow(end, file);
            TransactionIndex read = TransactionIndex.read(file, 0, end).orElseThrow();

            assertThat(overlapping(read, 0, end)).isEqualTo(added.subList(0, 4_500));
            assertThat(read.mismatchBelow(end, index)).isNegative();
            assertThat(read.mismatchBelow(end + 1, index)).isEqualTo(file.size());
        }
    }

    @Test
    void theSmallestHeapHasRoomForHalfAMillionAbortsOfAThousandProducers() {
        for (long first = 0; first < 500_000 * 1_000L; first += 1_000) {
            index.add(new AbortedTransaction(random.nextInt(1_000), first, first + 500, first + 501));
        }

        assertThat(index.heapBytes()).isLessThan(HeapShare.ABORTED_TRANSACTIONS.bytes(HeapShare.MIN_HEAP));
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

    private static List<AbortedTransaction> overlapping(TransactionIndex index, long from, long to) {
        List<AbortedTransaction> found = new ArrayList<>();
        index.overlapping(from, to, found::add);
        return found;
    }
}
