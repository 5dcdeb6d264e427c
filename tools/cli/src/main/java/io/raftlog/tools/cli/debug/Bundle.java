package io.raftlog.tools.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ErrorReport;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.slf4j.LoggerFactory;

/**
 * A zip archive whose parts are collected concurrently. A part that fails or misses the deadline is listed in
 * {@value #MISSING}, and does not affect the others. Even a file read can block forever on a failed disk, so each part
 * has a daemon thread of its own.
 *
 * <p>Confined to one thread.
 */
final class Bundle {
    static final String MISSING = "missing.txt";

    /** A part that could not be collected. */
    record Missing(String name, String reason) {
        @Override
        public String toString() {
            return name + ": " + reason;
        }
    }

    private final Duration timeout;
    private final long deadlineNanos;
    private final Map<String, FutureTask<Map<String, byte[]>>> parts = new LinkedHashMap<>();

    /** @param timeout the time for all parts together, from now */
    Bundle(Duration timeout) {
        // Initialize SLF4J here, because it warns on standard error if several threads initialize it at once.
        LoggerFactory.getILoggerFactory();
        this.timeout = timeout;
        this.deadlineNanos = System.nanoTime() + timeout.toNanos();
    }

    /** Adds a text file to the bundle, and starts collecting its content in the background. */
    void add(String name, Callable<String> text) {
        start(name, () -> Map.of(name, text.call().getBytes(UTF_8)));
    }

    /** Starts to collect the files of a directory, which {@code files} returns by name. */
    void addDirectory(String name, Callable<Map<String, byte[]>> files) {
        start(name, () -> {
            Map<String, byte[]> entries = new LinkedHashMap<>();
            files.call().forEach((file, content) -> entries.put(name + "/" + file, content));
            return entries;
        });
    }

    private void start(String name, Callable<Map<String, byte[]>> entries) {
        var part = new FutureTask<>(entries);
        parts.put(name, part);
        DaemonThreads.start("bundle-" + name, part);
    }

    /** Memoizes a source: it runs on the first call, and all parts of the bundle get the same result or failure. */
    static <T> Callable<T> shared(Callable<T> source) {
        var once = new FutureTask<>(source);
        return () -> {
            once.run();
            return once.get();
        };
    }

    /** Waits for the parts until the deadline, writes the archive, and closes the stream. */
    List<Missing> writeTo(OutputStream out) throws IOException, InterruptedException {
        List<Missing> missing = new ArrayList<>();
        try (var zip = new ZipOutputStream(out)) {
            for (var part : parts.entrySet()) {
                try {
                    long remainingNanos = deadlineNanos - System.nanoTime();
                    for (var entry : part.getValue()
                            .get(remainingNanos, TimeUnit.NANOSECONDS)
                            .entrySet()) {
                        write(zip, entry.getKey(), entry.getValue());
                    }
                } catch (ExecutionException e) {
                    missing.add(new Missing(
                            part.getKey(), ErrorReport.of(Futures.cause(e)).message()));
                } catch (TimeoutException e) {
                    part.getValue().cancel(true);
                    missing.add(new Missing(part.getKey(), "timed out after " + Units.duration(timeout)));
                }
            }
            StringBuilder list = new StringBuilder();
            missing.forEach(part -> list.append(part).append('\n'));
            write(zip, MISSING, list.toString().getBytes(UTF_8));
        }
        return missing;
    }

    private static void write(ZipOutputStream zip, String name, byte[] content) throws IOException {
        zip.putNextEntry(new ZipEntry(name));
        zip.write(content);
    }
}
