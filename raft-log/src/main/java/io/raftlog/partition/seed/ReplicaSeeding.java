package io.raftlog.partition.seed;

import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads the files of another replica to a separate directory while this replica keeps running, and installs them on
 * request.
 *
 * <p>Thread-safe.
 */
public final class ReplicaSeeding implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaSeeding.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final UUID groupId;
    private final SeedSource source;
    private final Executor executor;
    private final SeedInstallation installation;
    private final SeedDownload download;
    private final SeedingState state = new SeedingState();
    private SeedSource.@Nullable Session session;
    private @Nullable String lastFailure;
    /** The number of consecutive failed attempts. */
    private int failures;
    /** Whether a download attempt may currently be writing files. */
    private boolean active;

    private boolean closed;

    /**
     * @param replica directory of the replica's files
     * @param executor runs the blocking download attempts; its thread count limits how many replicas are seeded at a
     *     time
     */
    public ReplicaSeeding(
            UUID groupId,
            Disk disk,
            Path replica,
            SeedSource source,
            ReplicaSpace space,
            Executor executor,
            SeedCheck check) {
        this.groupId = groupId;
        this.source = source;
        this.executor = executor;
        this.installation = new SeedInstallation(disk, replica);
        this.download = new SeedDownload(disk, installation.incoming(), space, check);
    }

    /**
     * Requests a seed, and returns the seed's last Raft entry once the download is complete. Call this method
     * repeatedly while the replica needs a seed: the download starts and retries in the background, and is abandoned
     * when the calls stop.
     *
     * @param nodeIds nodes to download from, at least one. After a failure the next one is tried, because a node's
     *     files may be damaged. If the list changes, an attempt in progress continues: any node is a valid source,
     *     because all replicas hold the same committed records
     * @param atLeastIndex the seed must include the Raft entries up to this index
     * @return the last entry that the seed includes, once the seed is complete and {@link #install} may be called;
     *     otherwise empty
     */
    public synchronized Optional<EntryPosition> ready(List<Integer> nodeIds, long atLeastIndex) {
        if (closed) {
            return Optional.empty();
        }
        switch (state.onRequest(System.nanoTime(), atLeastIndex)) {
            case INSTALL -> {
                return state.complete();
            }
            case START -> start(nodeIds.get(failures % nodeIds.size()), atLeastIndex);
            case WAIT -> {}
        }
        return Optional.empty();
    }

    private void start(int nodeId, long atLeastIndex) {
        try {
            executor.execute(() -> attempt(nodeId, atLeastIndex));
        } catch (RejectedExecutionException closing) {
            state.failed(System.nanoTime());
        }
    }

    private void attempt(int nodeId, long atLeastIndex) {
        if (!begin()) {
            return;
        }
        try {
            LOG.info("seeding group {} from node {}: Raft entry {} is needed", groupId, nodeId, atLeastIndex);
            EntryPosition position;
            try (SeedSource.Session opened = source.open(nodeId, groupId, atLeastIndex)) {
                beginWriting(opened);
                position = download.run(opened, atLeastIndex, this::wanted);
            }
            LOG.info("the seed of group {} is complete up to Raft {}", groupId, position);
            succeeded(position);
        } catch (IOException | RuntimeException e) {
            failed(nodeId, e);
        }
    }

    private synchronized boolean begin() {
        boolean wanted = wanted();
        if (!wanted) {
            state.failed(System.nanoTime());
        }
        return wanted;
    }

    /**
     * Records that the download attempt begins to write files. Throws if {@link #close} was called while the session
     * was being opened. After a close, the directory may belong to a new replica.
     */
    private synchronized void beginWriting(SeedSource.Session opened) throws SeedUnavailableException {
        if (closed) {
            throw new SeedUnavailableException("the replica was closed");
        }
        session = opened;
        active = true;
    }

    private synchronized boolean wanted() {
        return !closed && state.wanted(System.nanoTime());
    }

    private synchronized void succeeded(EntryPosition position) {
        ended();
        lastFailure = null;
        failures = 0;
        state.completed(position);
    }

    private synchronized void failed(int nodeId, Exception failure) {
        ended();
        failures++;
        state.failed(System.nanoTime());
        String reason = failure.toString();
        if (!closed && !reason.equals(lastFailure)) {
            lastFailure = reason;
            LOG.warn("seeding group {} from node {} failed; will retry: {}", groupId, nodeId, reason);
        }
    }

    private void ended() {
        session = null;
        active = false;
        notifyAll();
    }

    /** The bytes of the seed that are not downloaded yet. */
    public long remainingBytes() {
        return download.remainingBytes();
    }

    /** Directory into which the seed is received. */
    public Path incoming() {
        return installation.incoming();
    }

    /** Replaces the replica's files with the downloaded seed. The files must be closed. */
    public synchronized void install() throws IOException {
        installation.install();
        state.installed();
    }

    /**
     * Deletes the received files, for example after reading them from {@link #incoming}. Must not be called during a
     * download attempt.
     */
    public synchronized void discard() throws IOException {
        installation.discardIncoming();
        state.installed();
    }

    /**
     * Stops an attempt in progress; received files stay for the next attempt. Waits until the stopped attempt has
     * closed its files, since the next attempt may use them.
     */
    @Override
    public void close() throws IOException {
        SeedSource.Session open;
        synchronized (this) {
            closed = true;
            open = session;
        }
        if (open != null) {
            open.close();
        }
        awaitEnd();
    }

    private synchronized void awaitEnd() {
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        try {
            for (long left = CLOSE_TIMEOUT.toMillis(); active && left > 0; ) {
                wait(left);
                left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (active) {
            LOG.warn("seeding group {} did not stop within {} s", groupId, CLOSE_TIMEOUT.toSeconds());
        }
    }
}
