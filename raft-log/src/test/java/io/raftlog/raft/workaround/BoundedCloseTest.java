package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BoundedCloseTest {
    private static final BoundedClose LONG_TIMEOUT = new BoundedClose(Duration.ofMinutes(1));
    private static final BoundedClose SHORT_TIMEOUT = new BoundedClose(Duration.ofMillis(1));

    private final CountDownLatch never = new CountDownLatch(1);

    @Test
    void aCloseThatNeverEndsIsAbandoned() throws IOException {
        try {
            assertThat(SHORT_TIMEOUT.of("a group", this::hang)).isEmpty();
        } finally {
            never.countDown();
        }
    }

    @Test
    void aCloseThatEndsInTimeGivesItsResult() throws IOException {
        assertThat(LONG_TIMEOUT.of("a group", () -> "closed")).contains("closed");
    }

    @Test
    void aFailedCloseNamesWhatWasClosed() {
        IOException disk = new IOException("the disk is gone");

        assertThatThrownBy(() -> LONG_TIMEOUT.of("group 17", () -> {
                    throw disk;
                }))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("group 17")
                .hasCause(disk);
    }

    @Test
    void anInterruptedThreadStopsWaitingAndStaysInterrupted() throws IOException {
        Thread.currentThread().interrupt();
        try {
            assertThat(LONG_TIMEOUT.of("a group", this::hang)).isEmpty();
            assertThat(Thread.currentThread().isInterrupted()).isTrue();
        } finally {
            Thread.interrupted();
            never.countDown();
        }
    }

    private String hang() throws InterruptedException {
        never.await();
        return "closed too late";
    }
}
