package io.raftlog.chaos.bench;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.bench.ClusterUsage;
import io.raftlog.tools.bench.Pacer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/** Measures the cost of groups without members: the CPU time of idle nodes, with and without such groups. */
public final class IdleGroupsBench {
    private static final int CONCURRENCY = 16;
    /**
     * Limits the rate of group creation. A leaving member cancels its fetches, and a node closes a connection after a
     * thousand cancellations in ten seconds.
     */
    private static final double GROUPS_PER_SECOND = 25;

    private final RaftlogClient client;
    private final Topic topic;

    public IdleGroupsBench(RaftlogClient client, Topic topic) {
        this.client = client;
        this.topic = topic;
    }

    /**
     * The result of the benchmark.
     *
     * @param without the CPU cores that all nodes together used before the groups existed
     * @param with the CPU cores that all nodes together used with the groups
     */
    public record Result(int groups, double seconds, double without, double with) {}

    /**
     * Runs the benchmark. Returns empty if the nodes do not run on this machine.
     *
     * @param duration the length of each of the two CPU samples
     * @param progress called periodically with the number of groups
     */
    public Optional<Result> run(int groups, Duration duration, IntConsumer progress) throws InterruptedException {
        // Before each sample, let the nodes finish their startup or the creation of groups.
        TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        Optional<Double> without = coresUsed(duration);
        List<GroupCommitter> all = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENCY);
        try {
            Pacer pacer = Pacer.ofRate(GROUPS_PER_SECOND, System.nanoTime());
            while (all.size() < groups) {
                pacer.awaitTurn(all.size());
                all.addAll(createGroups(Math.min(CONCURRENCY, groups - all.size()), threads));
                progress.accept(all.size());
            }
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
            Optional<Double> with = coresUsed(duration);
            return without.flatMap(
                    before -> with.map(after -> new Result(groups, duration.toNanos() / 1e9, before, after)));
        } finally {
            all.forEach(GroupCommitter::delete);
            threads.shutdown();
        }
    }

    /** Creates groups without members: in each, one member joins, commits and leaves. */
    private List<GroupCommitter> createGroups(int count, ExecutorService threads) {
        List<CompletableFuture<GroupCommitter>> joining = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            joining.add(CompletableFuture.supplyAsync(this::createGroup, threads));
        }
        return joining.stream().map(CompletableFuture::join).toList();
    }

    private GroupCommitter createGroup() {
        GroupCommitter committer = new GroupCommitter(client, topic, 1);
        committer.commit();
        committer.leave();
        return committer;
    }

    private Optional<Double> coresUsed(Duration duration) throws InterruptedException {
        var before = new ClusterUsage.Before(client.admin().describeCluster().join());
        long begun = System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        return before.until(0).map(used -> used.cpuSeconds() / ((System.nanoTime() - begun) / 1e9));
    }
}
