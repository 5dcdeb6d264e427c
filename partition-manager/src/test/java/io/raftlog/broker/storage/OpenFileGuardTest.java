package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OpenFileGuardTest {
    private static final long MAX = 1_000;

    private long open = 100;
    private int counts;
    private long nowNanos;
    private final OpenFileGuard guard = new OpenFileGuard(
            () -> {
                counts++;
                return new OpenFileLimit(MAX, open);
            },
            () -> nowNanos);

    @Test
    void replicasThatOpenTogetherShareACount() throws IOException {
        openReplicas(100);

        assertThat(counts).isEqualTo(1);
    }

    @Test
    void aReplicaIsRefusedOnlyWhenFewFilesAreLeft() {
        assertThatIOException().isThrownBy(() -> openReplicas(200));

        assertThat(MAX - open).isBetween(19L, 23L);
    }

    @Test
    void anOldCountIsNotReused() throws IOException {
        openReplicas(1);
        open = MAX;
        nowNanos += Duration.ofSeconds(1).toNanos();

        assertThatIOException().isThrownBy(guard::admitReplica);
        assertThatIOException().isThrownBy(guard::admitReplica);
    }

    private void openReplicas(int replicas) throws IOException {
        for (int i = 0; i < replicas; i++) {
            guard.admitReplica();
            open += 5;
        }
    }
}
