package io.raftlog.tools.proxy;

import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop of all proxies: one thread that waits for sockets and timers.
 *
 * <p>Confined to its thread, except for methods that say otherwise.
 */
final class ProxyLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyLoop.class);

    private static final int CALL_TIMEOUT_SECONDS = 10;

    /** Called when a socket is ready. */
    interface Handler {
        void ready(SelectionKey key);
    }

    private record Timer(long dueNanos, Runnable task) {}

    private final Selector selector;
    private final Thread thread;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
    private volatile boolean closed;

    ProxyLoop(String name) {
        try {
            selector = Selector.open();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot wait for sockets", e);
        }
        thread = DaemonThreads.create(name, this::run);
        thread.start();
    }

    /** Runs a task on the loop and waits for its end. Thread-safe. */
    void call(Runnable task) {
        if (Thread.currentThread() == thread) {
            task.run();
            return;
        }
        var done = new CompletableFuture<Void>();
        tasks.add(() -> {
            try {
                task.run();
                done.complete(null);
            } catch (RuntimeException e) {
                done.completeExceptionally(e);
            }
        });
        selector.wakeup();
        if (closed) {
            throw new IllegalStateException("the network is closed");
        }
        done.orTimeout(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    void after(long nanos, Runnable task) {
        timers.add(new Timer(System.nanoTime() + nanos, task));
    }

    SelectionKey register(SelectableChannel channel, int operations, Handler handler) throws IOException {
        channel.configureBlocking(false);
        return channel.register(selector, operations, handler);
    }

    private void run() {
        while (!closed) {
            try {
                select();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot wait for sockets", e);
            }
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                runSafely(task);
            }
            for (Timer timer = timers.peek();
                    timer != null && timer.dueNanos() - System.nanoTime() <= 0;
                    timer = timers.peek()) {
                timers.poll();
                runSafely(timer.task());
            }
        }
    }

    private void select() throws IOException {
        Timer next = timers.peek();
        if (next == null) {
            selector.select(ProxyLoop::dispatch);
            return;
        }
        long nanos = next.dueNanos() - System.nanoTime();
        if (nanos <= 0) {
            selector.selectNow(ProxyLoop::dispatch);
        } else {
            // Round up, so that the loop does not wake up just before the timer is due.
            selector.select(ProxyLoop::dispatch, TimeUnit.NANOSECONDS.toMillis(nanos) + 1);
        }
    }

    private static void dispatch(SelectionKey key) {
        runSafely(() -> ((Handler) key.attachment()).ready(key));
    }

    private static void runSafely(Runnable task) {
        try {
            task.run();
        } catch (CancelledKeyException gone) {
            LOG.debug("a connection was closed during its event", gone);
        } catch (RuntimeException e) {
            LOG.error("a proxy task failed", e);
        }
    }

    /** Stops the event loop. All sockets must have been closed. Thread-safe. */
    @Override
    public void close() {
        closed = true;
        selector.wakeup();
        try {
            thread.join();
            selector.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close the selector", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
