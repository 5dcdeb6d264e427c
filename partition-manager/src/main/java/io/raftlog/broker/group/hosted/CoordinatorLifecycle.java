package io.raftlog.broker.group.hosted;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.Futures;
import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.GroupLogImage;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataLeadership;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the group coordinator when this node becomes the leader of the metadata group, and closes the coordinator when
 * the node loses leadership. Each term as leader gets a new {@link CoordinatorEpoch}.
 *
 * <p>Thread-safe.
 */
final class CoordinatorLifecycle implements MetadataLeadership {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLifecycle.class);
    private static final Duration OPEN_RETRY_BACKOFF = Duration.ofMillis(100);
    private static final Duration START_RETRY_BACKOFF = Duration.ofSeconds(5);
    private static final long NOT_LEADING = 0;
    private static final long NOT_OPEN = 0;

    private final GroupSettings settings;
    private final Authorizer authorizer;
    private final LatestMetadata images;
    private final Supplier<CoordinatorThreads> threads;
    private final Executor lifecycle;
    private final RequestTimer timer;
    private final AtomicLong leaderships = new AtomicLong();

    /** Identifies this node's current period as leader. Results of an earlier period are dropped. */
    private volatile long leading = NOT_LEADING;

    private volatile @Nullable CoordinatorEpoch epoch;
    /** The cause of the last failed start of the coordinator; null if the last start succeeded. */
    private volatile @Nullable Throwable startFailure;
    /** The epoch of the open coordinator. Used only by the lifecycle thread. */
    private long openEpoch = NOT_OPEN;

    /** @param lifecycle a serial executor */
    CoordinatorLifecycle(
            GroupSettings settings,
            Authorizer authorizer,
            LatestMetadata images,
            Supplier<CoordinatorThreads> threads,
            Executor lifecycle,
            RequestTimer timer) {
        this.settings = settings;
        this.authorizer = authorizer;
        this.images = images;
        this.threads = threads;
        this.lifecycle = lifecycle;
        this.timer = timer;
        images.listen(image -> lifecycle.execute(() -> {
            CoordinatorEpoch current = epoch;
            if (current != null) {
                current.update(images.latest());
            }
        }));
    }

    /** The open coordinator; null if there is none. */
    @Nullable
    CoordinatorEpoch epoch() {
        return epoch;
    }

    /** Whether this node leads the metadata group. Its coordinator may not be open yet. */
    boolean isLeading() {
        return leading != NOT_LEADING;
    }

    @Override
    public void began(GroupLog groups) {
        long id = leaderships.incrementAndGet();
        leading = id;
        lifecycle.execute(() -> open(id, groups));
    }

    @Override
    public void ended() {
        leading = NOT_LEADING;
        lifecycle.execute(this::closeEpoch);
    }

    private void open(long id, GroupLog log) {
        if (leading == id) {
            closeEpoch();
            log.open().whenCompleteAsync((image, failure) -> opened(id, log, image, failure), lifecycle);
        }
    }

    private void opened(long id, GroupLog log, @Nullable GroupLogImage image, @Nullable Throwable failure) {
        if (leading != id) {
            return;
        }
        if (image == null) {
            LOG.info("cannot open the log of consumer groups yet: {}", String.valueOf(failure));
            timer.after(OPEN_RETRY_BACKOFF, () -> lifecycle.execute(() -> open(id, log)));
            return;
        }
        LOG.info(
                "this node coordinates consumer groups, epoch {}, {} records",
                image.epoch(),
                image.records().size());
        openEpoch = image.epoch();
        try {
            var started = new CoordinatorEpoch(
                    log,
                    image,
                    images.latest(),
                    images::isTrusted,
                    settings,
                    authorizer,
                    this::hasOffsets,
                    threads.get(),
                    cause -> lifecycle.execute(() -> restart(id, log, image.epoch(), cause)));
            epoch = started;
            started.loaded().whenCompleteAsync((done, cause) -> loaded(id, log, started, cause), lifecycle);
        } catch (RuntimeException | LinkageError e) {
            retryStart(id, log, e);
        }
    }

    private void loaded(long id, GroupLog log, CoordinatorEpoch started, @Nullable Throwable failure) {
        if (!started.equals(epoch)) {
            return;
        }
        if (failure == null) {
            startFailure = null;
        } else {
            retryStart(id, log, Futures.cause(failure));
        }
    }

    private void retryStart(long id, GroupLog log, Throwable failure) {
        startFailure = failure;
        LOG.error("cannot start the group coordinator; retrying in {}", START_RETRY_BACKOFF, failure);
        timer.after(START_RETRY_BACKOFF, () -> lifecycle.execute(() -> open(id, log)));
    }

    /** Reports a coordinator that cannot start. */
    List<StatusNotice> notices() {
        Throwable reason = startFailure;
        return reason == null || leading == NOT_LEADING
                ? List.of()
                : List.of(new StatusNotice(
                        ErrorCode.COORDINATOR_FAILED,
                        "consumer groups do not work: their coordinator does not start on this node: " + reason,
                        "see the node's log; stop the node, and another one will coordinate them",
                        Severity.PROBLEM));
    }

    /**
     * Returns whether the producer's transaction is in the given phase and includes consumer offsets. Reading the local
     * replica is safe, because this node leads the metadata group and so has every acknowledged command.
     */
    private boolean hasOffsets(long producerId, short producerEpoch, Transaction.Phase phase) {
        return images.transactions()
                .ofProducer(producerId)
                .filter(transaction ->
                        transaction.phase() == phase && transaction.offsets() && transaction.epoch() == producerEpoch)
                .isPresent();
    }

    private void restart(long id, GroupLog log, long epoch, Throwable failure) {
        if (leading == id && epoch == openEpoch) {
            // An append mostly fails because this node has lost leadership, which is reported a moment later.
            LOG.info(
                    "restarting the group coordinator: {}",
                    Futures.cause(failure).toString());
            // Each failed append of the epoch calls this method. Only the first call restarts the coordinator.
            openEpoch = NOT_OPEN;
            open(id, log);
        }
    }

    private void closeEpoch() {
        CoordinatorEpoch closing = epoch;
        epoch = null;
        if (closing != null) {
            closing.close();
        }
    }
}
