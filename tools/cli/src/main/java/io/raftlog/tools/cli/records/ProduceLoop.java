package io.raftlog.tools.cli.records;

import io.raftlog.client.RecordMetadata;
import io.raftlog.tools.cli.records.InputRecords.Input;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends records as they are read, and reports each one as soon as it completes. Input is read on a thread of its own,
 * so acknowledgements are printed even while the input is idle. The loop ends at the first record that fails, because
 * sending later records would leave a gap.
 *
 * <p>Confined to the thread that runs it.
 */
final class ProduceLoop {
    /** The number of input chunks that may wait to be sent. */
    private static final int MAX_QUEUED_CHUNKS = 2;

    private final InputRecords records;
    private final Function<Input, CompletableFuture<RecordMetadata>> send;
    private final ProduceReport report;

    /**
     * The tasks for the loop's thread: input chunks and send completions. The producer's buffer limits their number.
     */
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();

    private final Semaphore queuePermits = new Semaphore(MAX_QUEUED_CHUNKS);
    private boolean ended;
    private @Nullable Throwable inputFailure;

    ProduceLoop(InputRecords records, Function<Input, CompletableFuture<RecordMetadata>> send, ProduceReport report) {
        this.records = records;
        this.send = send;
        this.report = report;
    }

    /** Returns once every record has completed. Throws if the input could not be read to its end. */
    void run() throws Exception {
        Thread reader = new Thread(this::read, "input");
        // The reader is a daemon because it may block on input that is no longer needed.
        reader.setDaemon(true);
        reader.start();
        while ((!ended && !report.hasFailed()) || report.inFlight() > 0) {
            Runnable next = events.poll();
            if (next == null) {
                report.flush();
                next = events.take();
            }
            next.run();
        }
        if (inputFailure instanceof Exception problem && !report.hasFailed()) {
            throw problem;
        } else if (inputFailure instanceof Error error) {
            throw error;
        }
    }

    private void read() {
        try {
            for (List<Input> chunk = records.next(); !chunk.isEmpty(); chunk = records.next()) {
                List<Input> queued = chunk;
                queuePermits.acquire();
                events.add(() -> {
                    queued.forEach(this::send);
                    queuePermits.release();
                });
            }
            events.add(() -> ended = true);
        } catch (Throwable e) {
            events.add(() -> {
                inputFailure = e;
                ended = true;
            });
        }
    }

    private void send(Input record) {
        if (report.hasFailed() || ended) {
            return;
        }
        try {
            CompletableFuture<RecordMetadata> result = send.apply(record);
            report.sent(record);
            result.whenComplete(
                    (metadata, thrown) -> events.add(() -> report.completed(record.line(), metadata, thrown)));
        } catch (IllegalArgumentException e) {
            inputFailure = InputRecords.invalidLine(record.line(), "has " + e.getMessage());
            ended = true;
        }
    }
}
