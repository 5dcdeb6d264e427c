package io.raftlog.broker.halt;

import io.raftlog.common.DaemonThreads;
import io.raftlog.protocol.Names;
import io.raftlog.raft.FailStop;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process after recording the reason on standard error, in the log and in the data directory.
 *
 * <p>Recording may block on a failed disk, so it runs on a separate thread with a timeout.
 *
 * <p>Thread-safe; only the first reason is recorded.
 */
public final class NotedHalt implements FailStop {
    private static final Logger LOG = LoggerFactory.getLogger(NotedHalt.class);
    private static final long RECORD_TIMEOUT_MS = 2_000;

    private final HaltNotes notes;
    private final AtomicBoolean halting = new AtomicBoolean();

    public NotedHalt(HaltNotes notes) {
        this.notes = notes;
    }

    @Override
    public void halt(String reason, Throwable cause) {
        halt(null, reason, cause);
    }

    @Override
    public void halt(@Nullable UUID group, String reason, Throwable cause) {
        try {
            if (halting.compareAndSet(false, true)) {
                Thread recorder = DaemonThreads.start("raftlog-halt", () -> record(group, reason, cause));
                recorder.join(RECORD_TIMEOUT_MS);
            } else {
                // Another thread is already halting the process. Give it time to record its reason.
                TimeUnit.MILLISECONDS.sleep(2 * RECORD_TIMEOUT_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            Runtime.getRuntime().halt(EXIT_STATUS);
        }
    }

    private void record(@Nullable UUID group, String reason, Throwable cause) {
        System.err.println(Names.escaped("raftlog: this node stops: " + reason + ": " + cause));
        try {
            HaltNote note = notes.write(group, reason, cause);
            System.err.println("raftlog: " + note.hint());
        } catch (IOException | RuntimeException e) {
            System.err.println("raftlog: cannot record it in " + notes.file() + ": " + e);
        }
        LOG.error("this node stops: {}", reason, cause);
    }
}
