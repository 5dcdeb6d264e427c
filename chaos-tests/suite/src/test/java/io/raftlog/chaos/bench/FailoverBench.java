package io.raftlog.chaos.bench;

import io.raftlog.chaos.bench.FailoverResult.Run;
import io.raftlog.chaos.bench.FailoverResult.Spread;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.bench.Pacer;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.RecordSender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Repeatedly kills or pauses a node of a local cluster while all partitions are written at a steady rate. Measures how
 * long the node's partitions go without an acknowledgement.
 *
 * <p>Confined to one thread. The records are sent from a background thread.
 */
public final class FailoverBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** A fault begins only when all followers are at most this many entries behind. */
    private static final int MAX_ENTRIES_BEHIND = 16;

    private static final int VALUE_BYTES = 100;

    /** The fault to inject. */
    public enum Kind {
        /** {@code kill -9} of a partition leader. */
        LEADER,
        /** {@code kill -9} of a follower. */
        FOLLOWER,
        /** {@code kill -STOP} of a partition leader. */
        PAUSE
    }

    /**
     * @param rate records per second, over all partitions
     * @param settle how long to wait between the cluster becoming healthy and the next fault
     */
    public record Plan(Kind kind, int runs, double rate, Duration settle) {
        public Plan {
            if (runs < 1 || rate <= 0) {
                throw new IllegalArgumentException("runs and rate must be positive");
            }
        }
    }

    private final LocalCluster cluster;
    private final RaftlogClient client;
    private final ClientLibrary writers;
    private final Topic topic;
    private final Plan plan;
    private final AckTimes acks;
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
    private volatile boolean writing = true;

    /** @param writers the client library whose producer is measured */
    public FailoverBench(LocalCluster cluster, RaftlogClient client, ClientLibrary writers, Topic topic, Plan plan) {
        this.cluster = cluster;
        this.writers = writers;
        this.client = client;
        this.topic = topic;
        this.plan = plan;
        this.acks = new AckTimes(topic.partitions().size(), System.nanoTime());
    }

    /** @param progress called after each run */
    public FailoverResult run(Consumer<Run> progress) throws InterruptedException, TimeoutException {
        List<Run> runs = new ArrayList<>();
        List<Double> partitions = new ArrayList<>();
        List<Double> others = new ArrayList<>();
        try (RecordSender producer = writers.sender(TIMEOUT, TIMEOUT)) {
            Thread writer = new Thread(() -> write(producer), "failover-writer");
            writer.start();
            try {
                for (int i = 0; i < plan.runs(); i++) {
                    int[] leaders = awaitHealth();
                    Thread.sleep(plan.settle().toMillis());
                    Run run = runOnce(producer, victim(leaders, i), leaders, partitions, others);
                    runs.add(run);
                    progress.accept(run);
                }
                awaitHealth();
            } finally {
                writing = false;
                writer.join();
            }
        }
        return new FailoverResult(
                runs,
                Spread.of(runs.stream()
                        .filter(run -> run.led() > 0)
                        .map(Run::worstMs)
                        .toList()),
                Spread.of(partitions),
                Spread.of(others));
    }

    private Run runOnce(RecordSender producer, int victim, int[] leaders, List<Double> partitions, List<Double> others)
            throws InterruptedException, TimeoutException {
        acks.faultBegins(System.nanoTime());
        if (plan.kind() == Kind.PAUSE) {
            cluster.pause(victim);
        } else {
            cluster.kill(victim);
        }
        acks.faultDone(System.nanoTime());
        // Send at once, so that a low rate does not delay the measurement.
        IntStream.range(0, leaders.length)
                .filter(partition -> leaders[partition] == victim)
                .forEach(partition -> send(producer, partition));
        await("writing to resume", () -> IntStream.range(0, leaders.length).allMatch(acks::resumed));
        List<Double> own = new ArrayList<>();
        double othersGap = 0;
        for (int partition = 0; partition < leaders.length; partition++) {
            if (leaders[partition] == victim) {
                own.add(millis(acks.resumedAfter(partition)));
            } else {
                double gap = millis(acks.longestGap(partition));
                others.add(gap);
                othersGap = Math.max(othersGap, gap);
            }
        }
        partitions.addAll(own);
        if (plan.kind() == Kind.PAUSE) {
            cluster.resume(victim);
        } else {
            cluster.startNode(victim, TIMEOUT, ready -> {});
        }
        Spread spread = Spread.of(own);
        return new Run(victim, own.size(), spread.median(), spread.worst(), othersGap);
    }

    /** Selects the node to fail, rotating through the nodes that are eligible for this kind of fault. */
    private int victim(int[] leaders, int run) {
        List<Integer> nodes =
                IntStream.rangeClosed(1, cluster.addresses().size()).boxed().toList();
        List<Integer> leading =
                IntStream.of(leaders).distinct().sorted().boxed().toList();
        List<Integer> possible = new ArrayList<>(plan.kind() == Kind.FOLLOWER ? nodes : leading);
        if (plan.kind() == Kind.FOLLOWER && leading.size() < nodes.size()) {
            possible.removeAll(leading);
        }
        return possible.get(run % possible.size());
    }

    /**
     * Waits until every partition is led by its preferred leader and all followers have caught up; returns the leaders.
     */
    private int[] awaitHealth() throws InterruptedException, TimeoutException {
        int[] leaders = new int[topic.partitions().size()];
        await("the cluster to be healthy", () -> {
            TopicDescription now = client.admin().describeTopic(topic.name()).join();
            return now.partitions().stream().allMatch(partition -> {
                ReplicaStatus leader = partition.leaderStatus().orElse(null);
                leaders[partition.layout().partition()] =
                        partition.layout().replicas().get(0);
                return leader != null
                        && leader.writable()
                        && leader.leaderId().orElse(0)
                                == partition.layout().replicas().get(0)
                        && leader.followers().stream()
                                .allMatch(follower -> follower.entriesBehind() <= MAX_ENTRIES_BEHIND);
            });
        });
        return leaders;
    }

    private void await(String what, BooleanSupplier condition) throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            Throwable failure = firstFailure.get();
            if (failure != null) {
                throw new IllegalStateException("a record was not acknowledged: " + failure.getMessage(), failure);
            }
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException("waited " + TIMEOUT.toSeconds() + " s for " + what);
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }

    /** Writes to the partitions round-robin until the measurement ends. */
    private void write(RecordSender producer) {
        Pacer pacer = Pacer.ofRate(plan.rate(), System.nanoTime());
        for (long i = 0; writing; i++) {
            pacer.awaitTurn(i);
            send(producer, (int) (i % topic.partitions().size()));
        }
    }

    private void send(RecordSender producer, int partition) {
        long sent = System.nanoTime();
        producer.send(new TopicPartition(topic.name(), partition), new byte[0], new byte[VALUE_BYTES])
                .whenComplete((metadata, failure) -> {
                    if (failure == null) {
                        acks.acknowledged(partition, sent, System.nanoTime());
                    } else {
                        firstFailure.compareAndSet(null, failure);
                    }
                });
    }

    /** Converts a duration to milliseconds, rounded to one decimal. */
    private static double millis(Duration duration) {
        return Math.round(duration.toNanos() / (double) TimeUnit.MILLISECONDS.toNanos(1) * 10) / 10.0;
    }
}
