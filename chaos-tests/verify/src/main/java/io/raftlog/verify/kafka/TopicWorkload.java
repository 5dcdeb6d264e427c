package io.raftlog.verify.kafka;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.verify.Activity;
import io.raftlog.verify.CheckedValue;
import io.raftlog.verify.StopSignal;
import io.raftlog.verify.WorkloadClient;
import io.raftlog.verify.WorkloadJournal;
import io.raftlog.verify.WorkloadPlan;
import java.time.Duration;
import java.util.Random;

/**
 * The base class of workloads that manage their own topic. They run in rounds. A failed round is abandoned, and the
 * next one starts from the topic's current state.
 *
 * <p>Confined to one thread at a time.
 */
abstract class TopicWorkload implements WorkloadClient {
    private static final String ROUNDS = "rounds";

    /**
     * The lane number (the producer's part of a {@code CheckedValue}) of all subclasses. They can share one number,
     * because each has its own topic.
     */
    private static final int LANE = 3_000;

    private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(500);

    final KafkaLibrary library;
    final WorkloadJournal journal;
    final StopSignal stop;
    final Activity activity;
    final Random random;

    private final String name;
    private final WorkloadPlan plan;
    private long values;

    TopicWorkload(String name, KafkaLibrary library, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.name = name;
        this.library = library;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.activity = journal.activity(name).require(ROUNDS);
        this.random = new Random(plan.seed() * 53 + name.hashCode());
    }

    /** Runs one round and the pause that follows it. Called while faults are being injected. */
    abstract void round() throws InterruptedException;

    /** Runs the round after the last restart, which ends with the final scan. It is retried if it fails. */
    abstract void lastRound() throws InterruptedException;

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final void run() throws InterruptedException {
        round();
        activity.add(ROUNDS, 1);
    }

    @Override
    public final void finish() throws InterruptedException {
        long deadline = System.nanoTime() + FINISH_TIMEOUT.toNanos();
        try {
            while (true) {
                try {
                    lastRound();
                    activity.add(ROUNDS, 1);
                    return;
                } catch (RaftlogException e) {
                    if (System.nanoTime() - deadline > 0) {
                        throw e;
                    }
                    Thread.sleep(RETRY_BACKOFF.toMillis());
                }
            }
        } finally {
            end();
        }
    }

    /** Returns a handle for a topic that is named after this workload and the suffix. Does not create the topic. */
    final RecordedTopic topic(String suffix, int partitions) {
        return new RecordedTopic(library, journal, plan.ownName(name + suffix), partitions, plan.replicationFactor());
    }

    /** A value that this workload has not used before. */
    final CheckedValue newValue(String key, int padding) {
        return new CheckedValue(CheckedValue.value(LANE, values++), key, padding);
    }

    /** Sleeps for a random time up to {@code max}. Returns whether a stop was requested. */
    final boolean pause(Duration max) throws InterruptedException {
        return stop.await(Duration.ofMillis(random.nextLong(max.toMillis())));
    }
}
