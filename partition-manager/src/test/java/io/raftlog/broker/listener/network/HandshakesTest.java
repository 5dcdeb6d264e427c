package io.raftlog.broker.listener.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.raftlog.budget.SlotPool;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HandshakesTest {
    private static final int SLOTS = 16;

    @Test
    void aFleetThatReconnectsDoesNotEvictTheHandshakeThatWasJustAnswered() {
        var slots = new SlotPool("handshakes", SLOTS, Integer.MAX_VALUE, new AtomicLong()::incrementAndGet);
        var allArrived = new CompletableFuture<Void>();
        var nextStarted = new CompletableFuture<Void>();
        var done = new CompletableFuture<Void>();
        EmbeddedChannel answered = connection();
        try (var handshakes = new Handshakes(slots)) {
            handshakes.begin(answered).orElseThrow().execute(allArrived::join);
            for (int i = 1; i < SLOTS; i++) {
                handshakes.begin(connection()).orElseThrow().execute(() -> {
                    nextStarted.complete(null);
                    done.join();
                });
            }
            allArrived.complete(null);
            nextStarted.join();

            assertThat(handshakes.begin(connection())).isPresent();

            answered.runPendingTasks();
            assertThat(slots.usage().evicted()).isOne();
            assertThat(answered.isOpen()).isTrue();
        } finally {
            done.complete(null);
        }
    }

    private static EmbeddedChannel connection() {
        return new EmbeddedChannel() {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
            }
        };
    }
}
