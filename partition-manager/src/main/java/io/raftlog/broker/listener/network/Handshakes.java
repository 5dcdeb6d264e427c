package io.raftlog.broker.listener.network;

import io.netty.channel.Channel;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.budget.SlotPool;
import io.raftlog.budget.SlotPool.Slot;
import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.BoundedAcceptor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Bounds what TLS handshakes cost. Each holds a slot, so their memory is bounded, and a new one evicts one that has
 * stalled. Their CPU work runs on a quarter of the processors, and the addresses of the clients take turns.
 *
 * <p>Thread-safe.
 */
final class Handshakes implements AutoCloseable {
    private static final Duration MAX_EVENT_LOOP_WAIT = Duration.ofMillis(100);

    private final SlotPool slots;
    private final ExecutorService threads = Executors.newFixedThreadPool(
            Math.max(1, Runtime.getRuntime().availableProcessors() / 4), DaemonThreads.numbered("raftlog-handshakes"));
    private final KeyedExecutor turns = new KeyedExecutor(threads);

    Handshakes(SlotPool slots) {
        this.slots = slots;
    }

    /** Admits a handshake, and closes the connection if it is evicted. Returns empty if the client has left. */
    Optional<Handshake> begin(Channel connection) {
        if (!(connection.remoteAddress() instanceof InetSocketAddress remote)) {
            return Optional.empty();
        }
        return slots.admit(remote.getAddress(), () -> BoundedAcceptor.abort(connection))
                .map(slot -> new Handshake(connection, slot));
    }

    /** One handshake in progress. It runs the delegated tasks of its TLS engine. */
    final class Handshake implements Executor {
        private final Channel connection;
        private final Slot slot;
        private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        private volatile boolean ended;

        private Handshake(Channel connection, Slot slot) {
            this.connection = connection;
            this.slot = slot;
        }

        @Override
        public void execute(Runnable task) {
            if (ended) {
                // Only a renegotiation has tasks after the handshake. It would escape all limits.
                BoundedAcceptor.abort(connection);
                return;
            }
            // The handshake counts as busy from now on, also while it waits for its client, so the oldest is evicted
            // first. Otherwise the newcomers of a reconnecting fleet would evict each one just after its answer.
            slot.markActive(true);
            tasks.add(task);
            turns.supply(slot.address(), this::runNext);
        }

        private boolean runNext() {
            Runnable task = tasks.poll();
            if (task == null) {
                return false;
            }
            task.run();
            slot.markActive(true);
            // BoringSSL signs on the event loop, right after this task. Waiting for that keeps a flood of signatures
            // from queueing up in front of the established connections.
            return connection.eventLoop().submit(() -> {}).awaitUninterruptibly(MAX_EVENT_LOOP_WAIT.toMillis());
        }

        /** Frees the slot, and drops the tasks that have not started. Idempotent. */
        void end() {
            ended = true;
            tasks.clear();
            slot.release();
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
