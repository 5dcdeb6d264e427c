package io.raftlog.docs;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP relay to a port on loopback that counts the bytes of both directions, and breaks connections by that count. Thread-safe. */
final class FlakyRelay implements Closeable {
    final AtomicLong bytes = new AtomicLong();
    final AtomicInteger breaks = new AtomicInteger();

    private final ServerSocket server;
    private final int target;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicLong nextBreak = new AtomicLong(Long.MAX_VALUE);
    private volatile long bytesBetweenBreaks;

    FlakyRelay(ServerSocket server, int target) {
        this.server = server;
        this.target = target;
        threads.submit(() -> {
            while (!server.isClosed()) {
                Socket client = server.accept();
                Socket store = new Socket(InetAddress.getLoopbackAddress(), this.target);
                threads.execute(() -> copy(client, store));
                threads.execute(() -> copy(store, client));
            }
            return null;
        });
    }

    int port() {
        return server.getLocalPort();
    }

    /** Breaks the connection that carries the byte {@code first}, and then one after every {@code interval} bytes. */
    void breakAt(long first, long interval) {
        bytesBetweenBreaks = interval;
        nextBreak.set(bytes.get() + first);
    }

    private void copy(Socket from, Socket to) {
        try (from;
                to) {
            byte[] buffer = new byte[64 << 10];
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                long total = bytes.addAndGet(count);
                long due = nextBreak.get();
                if (total >= due && nextBreak.compareAndSet(due, total + bytesBetweenBreaks)) {
                    breaks.incrementAndGet();
                    return;
                }
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException closed) {
            // The other direction has ended.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        threads.shutdown();
    }
}
