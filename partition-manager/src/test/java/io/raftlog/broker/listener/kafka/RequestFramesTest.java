package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftlog.broker.listener.kafka.RequestFrames.Frame;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.tier.Slow;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestFramesTest {
    private static final int MAX_BYTES = 32 << 20;

    /**
     * The bytes that a connection may hold beyond the memory pool's capacity: one control request, with its overhead.
     */
    private static final long EXEMPT_BYTES = NodeBudgets.CONTROL_REQUEST_BYTES + 512;

    static Slot slot() {
        return new SlotPool("connections", 1, 1, () -> 0)
                .admit(InetAddress.getLoopbackAddress(), () -> {})
                .orElseThrow();
    }

    /** Many clients send requests that exceed the total capacity, and responses are slow. */
    @Slow("sends large requests")
    @Test
    void requestsArriveIntactAndAtMostOneExceedsTheCapacity() {
        int capacity = 40_000;
        int largest = 50_000;
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            MemoryPool memory = new MemoryPool(capacity, capacity, check -> {});
            List<Client> clients = IntStream.range(0, 8)
                    .mapToObj(i -> new Client(memory, random, largest))
                    .toList();
            Queue<Frame> handled = new ArrayDeque<>();
            for (int step = 0; clients.stream().anyMatch(client -> !client.isDone()); step++) {
                assertThat(step).as("steps with seed " + seed).isLessThan(200_000);
                clients.get(random.nextInt(clients.size())).step(random, handled);
                assertThat(memory.usedBytes()).isLessThanOrEqualTo(capacity + largest + clients.size() * EXEMPT_BYTES);
                if (random.nextInt(4) == 0 && !handled.isEmpty()) {
                    handled.remove().memory().release();
                }
            }
            handled.forEach(frame -> frame.memory().release());
            assertThat(memory.usedBytes()).isZero();
        }
    }

    private static final class Client {
        private final EmbeddedChannel channel;
        private final List<byte[]> requests = new ArrayList<>();
        private final byte[] bytes;
        private int sent;
        private int received;

        Client(MemoryPool memory, Random random, int largest) {
            channel = new EmbeddedChannel(new RequestFrames(memory, slot(), MAX_BYTES));
            var all = Unpooled.buffer();
            for (int i = 0; i < 5; i++) {
                byte[] request = new byte[1 + random.nextInt(largest)];
                random.nextBytes(request);
                requests.add(request);
                all.writeInt(request.length).writeBytes(request);
            }
            bytes = Arrays.copyOf(all.array(), all.readableBytes());
        }

        boolean isDone() {
            return received == requests.size();
        }

        /** Sends more bytes if the node is reading, and collects the requests that are complete. */
        void step(Random random, Queue<Frame> handled) {
            channel.runPendingTasks();
            channel.config()
                    .setAutoRead(!channel.pipeline().get(RequestFrames.class).isWaiting());
            if (channel.config().isAutoRead()) {
                int more = Math.min(1 + random.nextInt(5_000), bytes.length - sent);
                channel.writeInbound(Unpooled.copiedBuffer(bytes, sent, more));
                sent += more;
            }
            for (Frame frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
                assertThat(frame.bytes().array()).isEqualTo(requests.get(received++));
                handled.add(frame);
            }
        }
    }

    @Test
    void socketReadsShrinkWhileMemoryIsScarce() {
        MemoryPool memory = new MemoryPool(1 << 20);
        var channel = new EmbeddedChannel(new RequestFrames(memory, slot(), MAX_BYTES));
        var reads = channel.config().getRecvByteBufAllocator().newHandle();
        // Simulate a read that fills its buffer, so that Netty picks a larger buffer for the next read.
        reads.attemptedBytesRead(reads.guess());
        reads.lastBytesRead(reads.guess());
        int plenty = reads.allocate(UnpooledByteBufAllocator.DEFAULT).capacity();

        memory.lease(this).resize(600_000);

        assertThat(reads.allocate(UnpooledByteBufAllocator.DEFAULT).capacity())
                .isLessThan(plenty)
                .isEqualTo(NodeBudgets.CONTROL_REQUEST_BYTES);
    }

    @Test
    void aLengthPrefixCostsLittleMemoryAndNoneAfterADisconnect() {
        MemoryPool memory = new MemoryPool(1 << 20);
        List<EmbeddedChannel> hostile = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            EmbeddedChannel client = new EmbeddedChannel(new RequestFrames(memory, slot(), MAX_BYTES));
            client.writeInbound(Unpooled.buffer().writeInt(MAX_BYTES).writeLong(i));
            hostile.add(client);
        }

        assertThat(memory.usedBytes()).isLessThan(200_000);
        hostile.forEach(EmbeddedChannel::close);
        assertThat(memory.usedBytes()).isZero();
    }
}
