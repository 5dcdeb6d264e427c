package io.raftlog.tools.console.faults;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.common.DaemonThreads;
import io.raftlog.tools.admin.Pacer;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of the Faults page's writer. It replaces {@link #TOPIC}, writes to it at a fixed rate for a limited time,
 * and reads it back after each change of a node's process and at the end.
 *
 * <p>The changes are observed and not reported by the page, so those from a terminal count as well.
 *
 * <p>Thread-safe. It has three threads, which write, observe and check. They end with the last check.
 */
public final class WriterRun implements AutoCloseable {
    public static final String TOPIC = "raftlog-faults";
    public static final int PARTITIONS = 3;
    public static final int RECORDS_PER_SECOND = 500;
    public static final Duration MAX_DURATION = Duration.ofMinutes(3);
    public static final Duration RETENTION = Duration.ofHours(1);

    /** How long after the start a failed check is repeated. Retention must not have deleted any record by then. */
    private static final Duration CHECK_TIMEOUT = RETENTION.dividedBy(2);

    /** A check waits this long after a change, so that it covers the failover and does not slow it down. */
    private static final long CHECK_DELAY_MS = 1_500;

    private static final long POLL_INTERVAL_MS = 200;
    private static final long NEVER = Long.MAX_VALUE;

    /** The phases of a run, in their order. */
    public enum Phase {
        WRITING,
        /** The writer waits for its last acknowledgements, or the last check has not succeeded yet. */
        FINISHING,
        FINISHED
    }

    /**
     * The run at one moment.
     *
     * @param failed the number of failed sends
     * @param check the last check that completed
     * @param checkPending whether a node has changed, or the writer has ended, since that check began
     * @param failure why the writer gave up, or else why the last check could not read
     */
    public record Status(
            Phase phase,
            Instant started,
            AckTimeline.Snapshot timeline,
            long failed,
            Optional<Workload.Check> check,
            boolean checkPending,
            Optional<ErrorReport> failure) {}

    private final LocalCluster cluster;
    private final ClientConfig config;
    private final LongSupplier nanoTime;
    private final Instant started;
    private final long startNanos;
    private final AckTimeline timeline = new AckTimeline();
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(3, DaemonThreads.numbered("faults-writer"));

    /** Confined to the task that observes. */
    private final Map<Integer, NodeReport> lastSeen = new HashMap<>();

    private volatile boolean stopped;

    /** Dropped at the end, because its history is large. */
    @GuardedBy("this")
    private @Nullable Workload workload;

    @GuardedBy("this")
    private boolean written;

    @GuardedBy("this")
    private long failed;

    @GuardedBy("this")
    private long checkDueMs = NEVER;

    @GuardedBy("this")
    private boolean checking;

    @GuardedBy("this")
    private Optional<Workload.Check> lastCheck = Optional.empty();

    @GuardedBy("this")
    private Optional<ErrorReport> writeFailure = Optional.empty();

    @GuardedBy("this")
    private Optional<ErrorReport> checkFailure = Optional.empty();

    private WriterRun(LocalCluster cluster, ClientConfig config, InstantSource clock, LongSupplier nanoTime) {
        this.cluster = cluster;
        this.config = config;
        this.nanoTime = nanoTime;
        this.started = clock.instant();
        this.startNanos = nanoTime.getAsLong();
    }

    /**
     * Replaces the topic, and starts to write in the background. Throws if the topic cannot be replaced.
     *
     * @param cluster has the processes to observe
     * @param clock only dates the start
     * @param nanoTime a monotonic clock, for the rate, the pauses and the deadlines
     */
    static WriterRun start(
            LocalCluster cluster,
            ClientConfig config,
            Workload.Provider provider,
            InstantSource clock,
            LongSupplier nanoTime)
            throws ExecutionException, InterruptedException {

        try (RaftlogClient client = RaftlogClient.connect(config)) {
            replaceTopic(client.admin());
        }
        var run = new WriterRun(cluster, config, clock, nanoTime);
        run.begin(provider);
        return run;
    }

    private static void replaceTopic(Admin admin) throws ExecutionException, InterruptedException {
        if (admin.listTopics().get().stream().anyMatch(topic -> topic.name().equals(TOPIC))) {
            admin.deleteTopic(TOPIC).get();
        }
        admin.createTopic(NewTopic.of(TOPIC)
                        .withPartitions(PARTITIONS)
                        .withConfig("retention.ms", Long.toString(RETENTION.toMillis())))
                .get();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The tasks keep their failures for the page.
    private synchronized void begin(Workload.Provider provider) {
        Pacer pacer = Pacer.ofRate(RECORDS_PER_SECOND, startNanos, nanoTime);
        LongPredicate awaitTurn = index -> {
            pacer.awaitTurn(index);
            return isWriting();
        };
        Workload created =
                provider.create(TOPIC, PARTITIONS, awaitTurn, partition -> timeline.acknowledged(partition, nowMs()));
        workload = created;
        cluster.nodes().forEach(node -> lastSeen.put(node.id(), node));
        threads.execute(() -> write(created));
        threads.scheduleWithFixedDelay(this::observe, 0, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
        threads.scheduleWithFixedDelay(() -> checkIfDue(created), 0, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Sends no more records. The last check follows when those in flight have completed. */
    void stop() {
        stopped = true;
    }

    synchronized Status status() {
        Phase phase = workload == null ? Phase.FINISHED : isWriting() ? Phase.WRITING : Phase.FINISHING;
        return new Status(
                phase,
                started,
                timeline.snapshot(nowMs()),
                workload == null ? failed : workload.failed(),
                lastCheck,
                workload != null && (checking || checkDueMs != NEVER || phase == Phase.FINISHING),
                writeFailure.or(() -> checkFailure));
    }

    /** Abandons the run without a further check. */
    @Override
    public synchronized void close() {
        stop();
        if (workload != null) {
            failed = workload.failed();
            workload = null;
        }
        threads.shutdownNow();
    }

    private boolean isWriting() {
        return !stopped && nowMs() < MAX_DURATION.toMillis();
    }

    private void write(Workload source) {
        Optional<ErrorReport> failure = Optional.empty();
        try (RaftlogClient client = RaftlogClient.connect(config)) {
            source.write(client);
            timeline.end(nowMs());
        } catch (IOException | InterruptedException | RuntimeException e) {
            timeline.end(nowMs());
            failure = Optional.of(ErrorReport.of(e));
        }
        onWritten(failure);
    }

    private synchronized void onWritten(Optional<ErrorReport> failure) {
        stop();
        written = true;
        writeFailure = writeFailure.or(() -> failure);
        checkDueMs = nowMs();
    }

    private void observe() {
        try {
            for (NodeReport node : cluster.nodes()) {
                change(lastSeen.put(node.id(), node), node)
                        .ifPresent(what -> onChange("node " + node.id() + " " + what));
            }
        } catch (RuntimeException e) {
            // The cluster's directory is gone, so there is nothing left to write to or to check.
            abandon(ErrorReport.of(e));
        }
    }

    private static Optional<String> change(@Nullable NodeReport before, NodeReport now) {
        boolean sameProcess = before != null && before.pid().equals(now.pid());
        if (before != null && sameProcess && before.state() == now.state()) {
            return Optional.empty();
        }
        if (now.state() == NodeState.RUNNING) {
            return Optional.of(sameProcess ? "resumed" : "started");
        }
        return Optional.of(now.state() == NodeState.PAUSED ? "paused" : "down");
    }

    private synchronized void onChange(String label) {
        timeline.mark(label, nowMs());
        checkDueMs = nowMs() + CHECK_DELAY_MS;
    }

    private synchronized void abandon(ErrorReport failure) {
        writeFailure = Optional.of(failure);
        close();
    }

    private void checkIfDue(Workload source) {
        boolean last;
        synchronized (this) {
            if (nowMs() < checkDueMs) {
                return;
            }
            checkDueMs = NEVER;
            checking = true;
            last = written;
        }
        try {
            onChecked(source.check(config), last);
        } catch (IOException | RuntimeException e) {
            onCheckFailed(ErrorReport.of(e));
        }
    }

    private synchronized void onChecked(Workload.Check check, boolean last) {
        checking = false;
        lastCheck = Optional.of(check);
        checkFailure = Optional.empty();
        if (last) {
            close();
        }
    }

    private synchronized void onCheckFailed(ErrorReport failure) {
        checking = false;
        checkFailure = Optional.of(failure);
        checkDueMs = nowMs() + CHECK_DELAY_MS;
        if (nowMs() > CHECK_TIMEOUT.toMillis()) {
            close();
        }
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
    }
}
