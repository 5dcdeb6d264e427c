package io.raftlog.client.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RecordHandler;
import io.raftlog.client.internal.queue.QueueFetcher.Delivery;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.common.ThrottledLog;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records that a worker holds, from their delivery until their acknowledgement is confirmed. It renews their locks, and
 * sends the acknowledgements of a partition in one request at a time, unless that request is slow.
 */
public final class QueueJobs {
    private static final Logger LOG = LoggerFactory.getLogger(QueueJobs.class);

    private static final int RENEWALS_PER_LOCK = 3;

    /**
     * A job without a confirmed renewal for this many lock durations is taken for lost. A new leader leaves it to its worker for one lock
     * duration from the queue's first request there, which usually follows the last renewal by less than another.
     */
    private static final int LOCKS_UNTIL_LOST = 2;

    private static final int MAX_ENTRIES = 4_000;

    /** A request holds back the next one of its partition for at most this long. Its retries could otherwise outlast the locks of the others. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A record that the worker holds. */
    public static final class Job {
        private final long startedNanos;
        private Delivery delivery;
        private long renewedNanos;
        private long confirmedNanos;

        /** RENEW while the handler runs. */
        private AcknowledgeRecordsRequest.Type outcome = AcknowledgeRecordsRequest.Type.TYPE_RENEW;

        private Duration delay = Duration.ZERO;
        /** Whether a request with its outcome is in flight. */
        private boolean isOutcomeInFlight;

        /** Whether the handler still runs, although the worker no longer holds the record. */
        private boolean abandoned;

        /** Whether the lock could not be renewed, so that the job's outcome no longer counts. */
        private volatile boolean lost;

        /** The handler's thread while it runs. */
        @GuardedBy("this")
        private @Nullable Thread thread;

        private Job(Delivery delivery, long nowNanos) {
            this.delivery = delivery;
            this.startedNanos = nowNanos;
            this.renewedNanos = nowNanos;
            this.confirmedNanos = nowNanos;
        }

        /** Whether another worker may have the record by now. */
        public boolean isLost() {
            return lost;
        }

        /** Runs the handler on the calling thread, which is interrupted after the progress timeout, or if the lock is lost. */
        public <K, V> void runInterruptibly(RecordHandler<K, V> handler, ConsumerRecord<K, V> record) throws Exception {
            attach(Thread.currentThread());
            try {
                if (!lost) {
                    handler.handle(record);
                }
            } finally {
                attach(null);
                var _ = Thread.interrupted();
            }
        }

        private synchronized void attach(@Nullable Thread current) {
            thread = current;
        }

        private synchronized void interrupt() {
            Optional.ofNullable(thread).ifPresent(Thread::interrupt);
        }

        private boolean isRunning() {
            return outcome == AcknowledgeRecordsRequest.Type.TYPE_RENEW;
        }

        private Key key() {
            return new Key(delivery.id(), delivery.record().offset());
        }
    }

    private record Key(PartitionId partition, long offset) {}

    private record Sent(Job job, Delivery delivery, AcknowledgeRecordsRequest.Type type) {}

    private final ClusterRouter router;
    private final Executor loop;
    private final WorkerSettings settings;
    private final Consumer<Delivery> onAccepted;
    private final Map<Key, Job> jobs = new LinkedHashMap<>();
    /** When the latest request of a partition was sent, while it is in flight. */
    private final Map<PartitionId, Long> inFlight = new HashMap<>();

    private final ThrottledLog warnings;
    private long renewalNanos;
    private int running;

    /** The running handlers that have exceeded the progress timeout or lost their lock. Each takes a thread, but holds no record. */
    private int abandoned;

    private boolean closing;

    /** @param onAccepted receives each record whose acceptance is on disk on a majority */
    public QueueJobs(ClusterRouter router, Executor loop, WorkerSettings settings, Consumer<Delivery> onAccepted) {
        this.router = router;
        this.loop = loop;
        this.settings = settings;
        this.onAccepted = onAccepted;
        this.warnings = new ThrottledLog(LOG::warn, router.clock()::nanoTime);
    }

    public int running() {
        return running;
    }

    /** Whether the worker holds no record. */
    public boolean isEmpty() {
        return jobs.isEmpty() && running == abandoned;
    }

    /** Returns the job to run. It is empty if the worker has that job already, whose lock had expired. */
    public Optional<Job> add(Delivery delivery, Duration lock, long nowNanos) {
        renewalNanos = lock.toNanos() / RENEWALS_PER_LOCK;
        var job = new Job(delivery, nowNanos);
        Job held = jobs.get(job.key());
        if (held != null && delivery.count() > held.delivery.count() && delivery.retries() == held.delivery.retries()) {
            held.delivery = delivery;
            held.renewedNanos = nowNanos;
            held.confirmedNanos = nowNanos;
            return Optional.empty();
        }
        jobs.put(job.key(), job);
        running++;
        return Optional.of(job);
    }

    /** @param delay how long a released record waits */
    public void finish(Job job, AcknowledgeRecordsRequest.Type outcome, Duration delay) {
        job.outcome = outcome;
        job.delay = delay;
        running--;
        abandoned -= job.abandoned ? 1 : 0;
        if (job.abandoned && !job.lost) {
            jobs.putIfAbsent(job.key(), job);
        }
    }

    /**
     * Sends the acknowledgements and the renewals that are due.
     *
     * @param isClosing whether an acknowledgement is given up after one request timeout
     */
    public void tick(long nowNanos, boolean isClosing) {
        closing = isClosing;
        jobs.values().removeIf(job -> abandonIfOverdue(job, nowNanos) || abandonIfCutOff(job, nowNanos));
        Map<PartitionId, List<Sent>> due = new HashMap<>();
        for (Job job : jobs.values()) {
            boolean renews = nowNanos - job.renewedNanos >= renewalNanos;
            Long sentNanos = inFlight.get(job.delivery.id());
            if ((job.isRunning() ? renews : !job.isOutcomeInFlight)
                    && (sentNanos == null || nowNanos - sentNanos >= MAX_WAIT_NANOS)) {
                List<Sent> entries = due.computeIfAbsent(job.delivery.id(), first -> new ArrayList<>());
                if (entries.size() < MAX_ENTRIES) {
                    entries.add(new Sent(job, job.delivery, job.outcome));
                    job.renewedNanos = nowNanos;
                    job.isOutcomeInFlight = !job.isRunning();
                }
            }
        }
        due.forEach((partition, entries) -> send(partition, entries, nowNanos));
    }

    private boolean abandonIfOverdue(Job job, long nowNanos) {
        if (!job.isRunning()
                || Duration.ofNanos(nowNanos - job.startedNanos).compareTo(settings.progressTimeout()) < 0) {
            return false;
        }
        LOG.warn(
                "the handler of {}@{} in queue {} is interrupted after {}; if jobs take longer, raise progressTimeout",
                job.delivery.partition(),
                job.delivery.record().offset(),
                settings.queue(),
                settings.progressTimeout());
        abandon(job);
        return true;
    }

    private boolean abandonIfCutOff(Job job, long nowNanos) {
        if (!job.isRunning() || nowNanos - job.confirmedNanos < LOCKS_UNTIL_LOST * RENEWALS_PER_LOCK * renewalNanos) {
            return false;
        }
        warn(job.delivery, "no leader has renewed its lock, so its handler is interrupted");
        job.lost = true;
        abandon(job);
        return true;
    }

    private void abandon(Job job) {
        job.abandoned = true;
        abandoned++;
        job.interrupt();
    }

    private void send(PartitionId partition, List<Sent> entries, long nowNanos) {
        var request = AcknowledgeRecordsRequest.newBuilder()
                .setQueue(settings.queue())
                .setMemberId(ByteStrings.of(settings.memberId()))
                .setPartition(ClientWire.encode(partition));
        entries.forEach(sent -> request.addEntriesBuilder()
                .setOffset(sent.delivery().record().offset())
                .setType(sent.type())
                .setCount(sent.delivery().count())
                .setDelayMs(sent.job().delay.toMillis()));
        inFlight.put(partition, nowNanos);
        router.callLeader(
                        partition,
                        QueuesGrpc.getAcknowledgeRecordsMethod(),
                        request.build(),
                        response -> Set.copyOf(response.getRefusedList()))
                .whenCompleteAsync(
                        (refused, thrown) -> {
                            inFlight.remove(partition, nowNanos);
                            for (int i = 0; i < entries.size(); i++) {
                                if (entries.get(i).type() != AcknowledgeRecordsRequest.Type.TYPE_RENEW) {
                                    entries.get(i).job().isOutcomeInFlight = false;
                                } else if (!entries.get(i).job().isRunning()) {
                                    continue; // The outcome may have overtaken this renewal, and its own response
                                    // decides.
                                }
                                if (thrown != null) {
                                    failed(entries.get(i), CallFailedException.failureOf(thrown));
                                } else if (refused.contains(i)) {
                                    refused(entries.get(i));
                                } else {
                                    confirmed(entries.get(i));
                                }
                            }
                        },
                        loop);
    }

    private void confirmed(Sent sent) {
        sent.job().confirmedNanos = router.clock().nanoTime();
        if (sent.type() != AcknowledgeRecordsRequest.Type.TYPE_RENEW) {
            jobs.remove(sent.job().key(), sent.job());
        }
        if (sent.type() == AcknowledgeRecordsRequest.Type.TYPE_ACCEPT) {
            onAccepted.accept(sent.delivery());
        }
    }

    private void refused(Sent sent) {
        Job job = sent.job();
        boolean wasDeliveredAgain = job.delivery.count() != sent.delivery().count();
        if (wasDeliveredAgain || !jobs.remove(job.key(), job)) {
            return;
        }
        warn(
                sent.delivery(),
                job.isRunning() ? "its lock has expired, so its handler is interrupted" : "its lock has expired");
        if (job.isRunning()) {
            job.lost = true;
            abandon(job);
        }
    }

    /** The entry is sent again, because a partition without a leader keeps its records for their workers. */
    private void failed(Sent sent, Failure failure) {
        warn(sent.delivery(), failure.toString());
        if (sent.type() != AcknowledgeRecordsRequest.Type.TYPE_RENEW && (closing || QueueMembership.isFinal(failure))) {
            jobs.remove(sent.job().key(), sent.job());
        }
    }

    private void warn(Delivery delivery, String problem) {
        warnings.log(
                "acknowledgement",
                delivery.partition().toString(),
                () -> "queue " + settings.queue() + " may deliver " + delivery.partition() + "@"
                        + delivery.record().offset() + " again: " + problem);
    }
}
