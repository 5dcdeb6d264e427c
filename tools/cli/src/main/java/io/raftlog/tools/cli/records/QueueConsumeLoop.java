package io.raftlog.tools.cli.records;

import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.Subscription;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.admin.records.RecordPrinter;
import java.io.IOError;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Prints the records of a queue. It holds one at a time, and acknowledges it once it is printed or filtered out. */
final class QueueConsumeLoop {
    private static final long POLL_INTERVAL_MS = 200;
    private static final long LEAVE_TIMEOUT_MS = 10_000;

    private final RecordSelector selector;
    private final RecordPrinter printer;
    private final Stdout out;
    private final CompletableFuture<Subscription> subscription = new CompletableFuture<>();

    /** Confined to the handler's thread. */
    private long remaining;

    QueueConsumeLoop(long count, RecordSelector selector, RecordPrinter printer, Stdout out) {
        this.remaining = count;
        this.selector = selector;
        this.printer = printer;
        this.out = out;
    }

    /** @param isDone whether to stop; it is asked once the worker has joined */
    void run(ConsumerBuilder<byte[], byte[]> builder, BooleanSupplier isDone) throws Exception {
        Subscription worker =
                builder.handle(this::print, HandlerOptions.defaults().withConcurrency(1));
        subscription.complete(worker);
        CompletableFuture<Void> stopped = worker.whenStopped();
        // On Ctrl-C, acknowledge what is printed.
        Thread shutdownHook = new Thread(
                () -> CompletableFuture.runAsync(worker::close)
                        .completeOnTimeout(null, LEAVE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .join(),
                "interrupted");
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try (worker) {
            while (!hasStopped(stopped) && (worker.assignment().isEmpty() || !isDone.getAsBoolean())) {}
        } finally {
            if (shutdownHook.getState() == Thread.State.NEW) {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            }
        }
        hasStopped(stopped);
    }

    /** Waits for a moment, and throws what has stopped the worker. */
    private static boolean hasStopped(CompletableFuture<Void> stopped) throws Exception {
        try {
            stopped.get(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException running) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOError error && error.getCause() instanceof Exception cause ? cause : e;
        }
    }

    private void print(ConsumerRecord<byte[], byte[]> record) {
        try {
            Optional<RecordView> view = selector.select(record);
            if (view.isPresent()) {
                printer.print(view.get(), out);
                out.flushToReader();
                remaining--;
            }
        } catch (IOException | RuntimeException e) {
            // The record is not at fault. An Error releases it and stops the worker, where an exception would use up
            // its retries.
            throw new IOError(e);
        }
        if (remaining == 0) {
            subscription.join().close();
        }
    }
}
