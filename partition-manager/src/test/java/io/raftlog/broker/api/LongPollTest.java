package io.raftlog.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LongPollTest {
    private static final int CHANGES = 10_000;

    @Test
    void theFirstChangeCancelsTheOthersWithoutAllocatingForEach() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        List<CompletableFuture<Void>> changes =
                Stream.generate(CompletableFuture<Void>::new).limit(CHANGES).toList();
        var request = new LongPoll<Boolean>(Runnable::run) {
            @Override
            void poll() {
                reply.complete(true);
            }
        };
        request.await(changes);
        long before = threads.getCurrentThreadAllocatedBytes();

        changes.get(0).complete(null);

        // A stack trace takes about a kilobyte.
        assertThat((threads.getCurrentThreadAllocatedBytes() - before) / CHANGES)
                .isLessThan(100);
        assertThat(request.reply).isCompletedWithValue(true);
        assertThat(changes.subList(1, CHANGES)).allMatch(CompletableFuture::isCancelled);
    }
}
