package io.raftlog.chaos.bench;

import io.raftlog.chaos.bench.FailoverResult.Spread;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.cluster.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Repeatedly kills the metadata leader, which is also the group coordinator, while a member commits. Measures how long
 * it takes until the metadata has a new leader, and until a commit is acknowledged again.
 *
 * <p>Confined to one thread. The commits are sent from a background thread.
 */
public final class CoordinatorBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final long NONE = 0;

    private final LocalCluster cluster;
    private final RaftlogClient client;
    private final Topic topic;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile boolean committing = true;
    /** When the latest acknowledged commit was sent, from {@link System#nanoTime()}. */
    private volatile long begunNanos;
    /** When the latest acknowledgement of a commit arrived, from {@link System#nanoTime()}. */
    private volatile long acknowledgedNanos;

    public CoordinatorBench(LocalCluster cluster, RaftlogClient client, Topic topic) {
        this.cluster = cluster;
        this.client = client;
        this.topic = topic;
    }

    /**
     * The measurements of one kill.
     *
     * @param leaderMs from the kill until another node leads the metadata
     * @param commitMs from the kill until the first acknowledgement of a commit that was sent after the kill
     */
    public record Run(int node, double leaderMs, double commitMs) {
        /**
         * The time from the election to the commit; 0 if the commit was acknowledged before the new leader was
         * observed.
         */
        public double coordinatorMs() {
            return Math.max(0, commitMs - leaderMs);
        }
    }

    /** The result of the benchmark. */
    public record Result(List<Run> runs, Spread leaderMs, Spread commitMs, Spread coordinatorMs) {
        public Result {
            runs = List.copyOf(runs);
        }
    }

    /** @param progress called after each run */
    public Result run(int runs, Duration settle, Consumer<Run> progress) throws InterruptedException, TimeoutException {
        GroupCommitter committer = new GroupCommitter(client, topic, 1);
        Thread thread = new Thread(() -> commit(committer), "coordinator-bench");
        thread.start();
        List<Run> done = new ArrayList<>();
        try {
            for (int i = 0; i < runs; i++) {
                int victim = awaitHealth();
                TimeUnit.NANOSECONDS.sleep(settle.toNanos());
                Run run = runOnce(victim);
                done.add(run);
                progress.accept(run);
                cluster.startNode(victim, TIMEOUT, ready -> {});
            }
            awaitHealth();
        } finally {
            committing = false;
            thread.join();
            committer.leave();
            committer.delete();
        }
        return new Result(
                done,
                Spread.of(done.stream().map(Run::leaderMs).toList()),
                Spread.of(done.stream().map(Run::commitMs).toList()),
                Spread.of(done.stream().map(Run::coordinatorMs).toList()));
    }

    private void commit(GroupCommitter committer) {
        try {
            while (committing) {
                long begun = System.nanoTime();
                committer.commit();
                acknowledgedNanos = System.nanoTime();
                begunNanos = begun;
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        } catch (RuntimeException e) {
            failure.set(e);
        }
    }

    private Run runOnce(int victim) throws InterruptedException, TimeoutException {
        long killed = System.nanoTime();
        cluster.kill(victim);
        long gone = System.nanoTime();
        long led = NONE;
        long committed = NONE;
        long deadline = killed + TIMEOUT.toNanos();
        while (led == NONE || committed == NONE) {
            if (led == NONE && leads(client.admin().describeCluster().join(), victim)) {
                led = System.nanoTime();
            }
            if (committed == NONE && begunNanos - gone > 0) {
                committed = acknowledgedNanos;
            }
            pause(deadline, "a commit");
        }
        return new Run(victim, millis(led - killed), millis(committed - killed));
    }

    private static boolean leads(ClusterDescription cluster, int victim) {
        OptionalInt leader = cluster.metadataLeader();
        return leader.isPresent() && leader.getAsInt() != victim;
    }

    /** Waits until all nodes are ready, and returns the metadata leader. */
    private int awaitHealth() throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            ClusterDescription now = client.admin().describeCluster().join();
            boolean ready = now.nodes().stream()
                    .allMatch(node -> node.status().filter(NodeStatus::ready).isPresent());
            if (ready && now.metadataLeader().isPresent()) {
                return now.metadataLeader().getAsInt();
            }
            pause(deadline, "all nodes to be ready");
        }
    }

    private void pause(long deadline, String what) throws InterruptedException, TimeoutException {
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("a commit failed: " + failed.getMessage(), failed);
        }
        if (System.nanoTime() - deadline > 0) {
            throw new TimeoutException("waited " + TIMEOUT.toSeconds() + " s for " + what);
        }
        TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
    }

    private static double millis(long nanos) {
        return Math.round(nanos / 1e5) / 10.0;
    }
}
