package io.raftlog.tools.cli.mirror;

import io.raftlog.tools.admin.Units;
import io.raftlog.tools.mirror.Mirror;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Prints the warnings of a mirror, and a line on its progress: every few seconds while it is behind, and once a minute otherwise.
 *
 * <p>Thread-safe.
 */
final class MirrorProgress implements Mirror.Listener {
    private static final Duration BEHIND_INTERVAL = Duration.ofSeconds(5);
    private static final Duration FOLLOWING_INTERVAL = Duration.ofMinutes(1);

    private final Consumer<String> out;
    private final LongSupplier nanoTime;
    private final AtomicLong bytes = new AtomicLong();
    private Mirror.@Nullable Progress printed;
    private long printedBytes;
    private long printedNanos;

    MirrorProgress(Consumer<String> out, LongSupplier nanoTime) {
        this.out = out;
        this.nanoTime = nanoTime;
        this.printedNanos = nanoTime.getAsLong();
    }

    @Override
    public void warn(String line) {
        out.accept(line);
    }

    @Override
    public void onCopied(long copied) {
        bytes.addAndGet(copied);
    }

    @Override
    public synchronized void onProgress(Mirror.Progress now) {
        Mirror.Progress before = printed;
        long nanos = Math.max(1, nanoTime.getAsLong() - printedNanos);
        boolean isBehind = now.remaining() > 0;
        if (before != null
                && before.stopped() == now.stopped()
                && before.partitions() == now.partitions()
                && before.failing() == now.failing()
                && before.delay().isEmpty() == now.delay().isEmpty()
                && nanos
                        < (isBehind ? BEHIND_INTERVAL : before.remaining() > 0 ? Duration.ZERO : FOLLOWING_INTERVAL)
                                .toNanos()) {
            return;
        }
        long total = bytes.get();
        String state = isBehind
                ? Units.count(now.remaining()) + " offsets behind"
                : now.failing()
                        ? "retrying"
                        : now.partitions() == now.stopped()
                                ? "nothing to copy"
                                : now.delay().isEmpty() ? "in sync" : now.delay();
        // The source grows meanwhile, so the time left follows from how fast the lag shrinks.
        long gained = before == null ? 0 : before.remaining() - now.remaining();
        String left = isBehind && gained > 0
                ? " · about "
                        + Units.duration(Duration.ofMillis(Math.round((double) now.remaining() / gained * nanos / 1e6)))
                        + " left"
                : "";
        out.accept(state + " · " + Units.plural(now.partitions(), "partition")
                + (now.stopped() == 0 ? "" : ", " + now.stopped() + " stopped") + " · copied " + Units.bytes(total)
                + " · " + Units.bytes(Math.round((total - printedBytes) * 1e9 / nanos)) + "/s" + left);
        printed = now;
        printedBytes = total;
        printedNanos += nanos;
    }
}
