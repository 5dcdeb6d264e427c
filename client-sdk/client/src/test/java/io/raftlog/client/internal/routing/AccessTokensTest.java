package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AccessTokensTest {
    private static final String FIRST = expiringAt(100);
    private static final String SECOND = expiringAt(200);

    /** The supplier fails while this queue is empty. */
    private final Queue<String> issued = new ArrayDeque<>();

    private final Queue<Runnable> background = new ArrayDeque<>();
    private long nowSeconds;
    private final AccessTokens tokens =
            new AccessTokens(issued::remove, () -> Instant.ofEpochSecond(nowSeconds), background::add);

    @BeforeEach
    void obtainTheFirstToken() {
        issued.add(FIRST);
        CompletableFuture<String> waiting = tokens.get();
        background.remove().run();
        assertThat(waiting).isCompletedWithValue(FIRST);
    }

    @Test
    void aTokenIsRenewedAfterHalfOfItsLifetimeWhileCallsGoOn() {
        issued.add(SECOND);
        nowSeconds = 49;
        assertThat(tokens.get()).isCompletedWithValue(FIRST);
        assertThat(background).isEmpty();

        nowSeconds = 50;
        assertThat(tokens.get()).isCompletedWithValue(FIRST);
        assertThat(tokens.get()).isCompletedWithValue(FIRST);
        assertThat(background).hasSize(1);
        background.remove().run();

        assertThat(tokens.get()).isCompletedWithValue(SECOND);
    }

    @Test
    void aFailingSupplierFailsCallsOnlyOnceTheTokenHasExpired() {
        nowSeconds = 50;
        tokens.get();
        background.remove().run();
        assertThat(tokens.get()).isCompletedWithValue(FIRST);

        nowSeconds = 100;
        CompletableFuture<String> late = tokens.get();
        background.remove().run();

        assertThat(late).isCompletedExceptionally();
    }

    private static String expiringAt(long seconds) {
        byte[] claims = ("{\"exp\":" + seconds + "}").getBytes(StandardCharsets.UTF_8);
        return "header." + Base64.getUrlEncoder().withoutPadding().encodeToString(claims) + ".signature";
    }
}
