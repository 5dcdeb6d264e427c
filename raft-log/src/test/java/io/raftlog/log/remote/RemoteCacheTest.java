package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RemoteCacheTest {
    private static final int PART = 100;

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger downloads = new AtomicInteger();

    private String get(RemoteCache cache, int key) throws RemoteReadException {
        return cache.get(key, String.class, PART, () -> "part " + key + " of download " + downloads.incrementAndGet());
    }

    /** Returns whether the value is there after at most one wait. */
    private boolean fetch(RemoteCache cache, int key) throws RemoteReadException {
        for (int attempt = 0; attempt < 2; attempt++) {
            try {
                return !get(cache, key).isEmpty();
            } catch (DownloadPendingException pending) {
                pending.ready().join();
            }
        }
        return false;
    }

    @Test
    void noReaderEvictsWhatAnotherIsAboutToRead() throws IOException {
        try (var cache = new RemoteCache(2 * PART, 0, nanos::get)) {
            assertThat(fetch(cache, 1) && fetch(cache, 2)).isTrue();

            assertThat(fetch(cache, 3)).isFalse();
            cache.consumed(2);
            assertThat(fetch(cache, 3)).isTrue();
            assertThat(get(cache, 1)).isEqualTo("part 1 of download 1");

            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            assertThat(fetch(cache, 4)).as("after the readers have gone").isTrue();
        }
    }

    @Test
    void readingAheadLeavesRoomForOthers() throws IOException {
        try (var cache = new RemoteCache(4 * PART, 0, nanos::get)) {
            assertThat(IntStream.range(10, 20).filter(key -> cache.prefetch(key, PART, () -> "ahead")))
                    .hasSize(2);

            assertThat(fetch(cache, 1) && fetch(cache, 2)).isTrue();
        }
    }

    @Test
    void aFailureIsReportedAndThenRetried() throws IOException {
        try (var cache = new RemoteCache(PART, 0, nanos::get)) {
            cache.prefetch(1, 1, () -> {
                throw new IOException("the bucket is down");
            });

            assertThatThrownBy(() -> fetch(cache, 1)).hasMessage("the bucket is down");
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            assertThat(fetch(cache, 1)).isTrue();
        }
    }

    @Test
    void theRateLimitDelaysDownloads() throws IOException {
        try (var cache = new RemoteCache(10 * PART, PART, nanos::get)) {
            assertThat(fetch(cache, 1)).isTrue();
            assertThat(fetch(cache, 2)).isFalse();

            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
            assertThat(fetch(cache, 2)).isTrue();
        }
    }
}
