package io.raftlog.verify;

import java.time.Duration;
import java.util.List;

/**
 * The parameters of a workload: its topic, its number of clients and its rate.
 *
 * <p>Immutable.
 *
 * @param lanes the number of producers; the order of records is checked for each one
 * @param rate sends per second, over all lanes
 * @param slowdown at least 1. It slows the clients that have no rate, such as transactional producers
 * @param pollers the number of consumers that read every partition
 * @param members the number of members of the consumer group
 * @param copiers the number of group members that copy the topic in transactions. The same number of standalone
 *     transactional producers runs too, if the client library supports them
 * @param churn whether other topics are created and deleted all the time; only a local cluster supports it
 * @param seed the seed for keys, sizes and the moments at which clients are replaced
 */
public record WorkloadPlan(
        String topic,
        int partitions,
        int replicationFactor,
        int lanes,
        double rate,
        double slowdown,
        int pollers,
        int members,
        int copiers,
        boolean churn,
        long seed) {
    public WorkloadPlan {
        if (partitions < 1
                || replicationFactor < 1
                || lanes < 1
                || rate <= 0
                || slowdown < 1
                || pollers < 0
                || members < 0
                || copiers < 0) {
            throw new IllegalArgumentException("a workload needs partitions, lanes and a rate");
        }
    }

    /** The name of the consumer group, which only this run uses. */
    public String group() {
        return topic;
    }

    /** Returns the plan for the output topic of the transactions, and for the group that copies records to it. */
    WorkloadPlan copies() {
        return new WorkloadPlan(
                topic + "-copies",
                partitions,
                replicationFactor,
                lanes,
                rate,
                slowdown,
                pollers,
                members,
                0,
                churn,
                seed);
    }

    /** Returns whether a transactional id belongs to one of this run's producers. */
    public boolean isOwn(String transactionalId) {
        return transactionalId.startsWith(copies().group() + "/");
    }

    /** Returns a name for an additional topic or group of this run. */
    public String ownName(String suffix) {
        return topic + "." + suffix;
    }

    /** Returns whether a topic or group name belongs to this run, including the names from {@link #ownName}. */
    public boolean isOwnName(String name) {
        return name.equals(topic) || name.startsWith(ownName(""));
    }

    /** Returns one plan for each topic of the run, beginning with this plan. */
    public List<WorkloadPlan> topics() {
        return copiers == 0 ? List.of(this) : List.of(this, copies());
    }

    /** A small workload with every kind of client. */
    public static WorkloadPlan of(String topic, long seed) {
        return new WorkloadPlan(topic, 3, 3, 4, 400, 1, 2, 2, 2, false, seed);
    }

    public WorkloadPlan withRate(double sendsPerSecond) {
        return new WorkloadPlan(
                topic,
                partitions,
                replicationFactor,
                lanes,
                sendsPerSecond,
                slowdown,
                pollers,
                members,
                copiers,
                churn,
                seed);
    }

    public WorkloadPlan withPartitions(int count) {
        return new WorkloadPlan(
                topic, count, replicationFactor, lanes, rate, slowdown, pollers, members, copiers, churn, seed);
    }

    /** Returns a plan in which all clients are slower by this factor, which is at least 1. */
    public WorkloadPlan slowedBy(double factor) {
        return new WorkloadPlan(
                topic,
                partitions,
                replicationFactor,
                lanes,
                rate / factor,
                slowdown * factor,
                pollers,
                members,
                copiers,
                churn,
                seed);
    }

    /** Returns the pause that a client adds to a step that usually takes this long; zero without a slowdown. */
    Duration pauseAfter(Duration step) {
        return Duration.ofNanos(Math.round(step.toNanos() * (slowdown - 1)));
    }

    public WorkloadPlan withReplicationFactor(int replicas) {
        return new WorkloadPlan(
                topic, partitions, replicas, lanes, rate, slowdown, pollers, members, copiers, churn, seed);
    }

    public WorkloadPlan withChurn() {
        return new WorkloadPlan(
                topic, partitions, replicationFactor, lanes, rate, slowdown, pollers, members, copiers, true, seed);
    }
}
