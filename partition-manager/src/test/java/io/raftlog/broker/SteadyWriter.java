package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;

import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** Appends records to a partition, one at a time, until it is closed. Each is retried until it is acknowledged. */
final class SteadyWriter implements AutoCloseable {
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final Thread thread;
    private volatile boolean open = true;

    SteadyWriter(TestCluster nodes, PartitionId partition) {
        long producerId = nodes.newProducerId();
        thread = new Thread(
                () -> {
                    while (open) {
                        int sequence = acknowledged.get();
                        ByteBuffer batch = TestClient.batch(producerId, sequence, "v" + sequence);
                        ProduceResponse produced = eventually()
                                .ignoreExceptions() // Calls to a stopping node fail.
                                .until(
                                        () -> nodes.client(nodes.leaderOf(partition))
                                                .produce(partition, batch.duplicate()),
                                        response -> !response.hasError());
                        if (produced.getBaseOffset() != sequence) {
                            throw new AssertionError("record " + sequence + " is at " + produced.getBaseOffset());
                        }
                        acknowledged.incrementAndGet();
                    }
                },
                "steady-writer");
        thread.setUncaughtExceptionHandler((writer, thrown) -> failure.set(thrown));
        thread.start();
    }

    private int acknowledged() {
        Throwable thrown = failure.get();
        if (thrown != null) {
            throw new AssertionError("the writer failed", thrown);
        }
        return acknowledged.get();
    }

    /** Waits until this many more records are acknowledged. */
    void awaitMore(int records) {
        int target = acknowledged() + records;
        eventually().until(() -> acknowledged() >= target);
    }

    /** Stops writing, and returns all acknowledged records, as {@code offset=value}. */
    List<String> stop() throws InterruptedException {
        close();
        List<String> written = new ArrayList<>();
        for (int i = 0; i < acknowledged(); i++) {
            written.add(i + "=v" + i);
        }
        return written;
    }

    @Override
    public void close() throws InterruptedException {
        open = false;
        thread.join();
    }
}
