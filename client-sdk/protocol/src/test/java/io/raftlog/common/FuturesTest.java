package io.raftlog.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FuturesTest {
    @Test
    void batchesTakeActionsWithoutAResult() {
        CompletableFuture<List<Void>> results =
                Futures.inBatches(List.of(1, 2, 3), 2, item -> CompletableFuture.allOf());

        assertThat(results.join()).hasSize(3);
    }
}
