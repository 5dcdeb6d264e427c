package io.raftlog.verify;

import java.util.List;

/**
 * The parameters of a workload: its topic, its number of clients and its rate.
 *
 * <p>Immutable.
 *
 * @param lanes the number of producers; the order of records is checked for each one
 * @param rate sends per second, over all lanes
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
                topic + "-copies", partitions, replicationFactor, lanes, rate, pollers, members, 0, churn, seed);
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
        return new WorkloadPlan(topic, 3, 3, 4, 400, 2, 2, 2, false, seed);
    }

    public WorkloadPlan withRate(double sendsPerSecond) {
        return new WorkloadPlan(
                topic, partitions, replicationFactor, lanes, sendsPerSecond, pollers, members, copiers, churn, seed);
    }

    /**
     * Returns a plan with this number of partitions, and a rate in inverse proportion. Each record is copied to half of
     * the partitions on average, so at the same rate the load and the history would grow with them.
     */
    public WorkloadPlan spreadOver(int count) {
        double sends = rate * partitions / count;
        return new WorkloadPlan(topic, count, replicationFactor, lanes, sends, pollers, members, copiers, churn, seed);
    }

    public WorkloadPlan withReplicationFactor(int replicas) {
        return new WorkloadPlan(topic, partitions, replicas, lanes, rate, pollers, members, copiers, churn, seed);
    }

    public WorkloadPlan withChurn() {
        return new WorkloadPlan(
                topic, partitions, replicationFactor, lanes, rate, pollers, members, copiers, true, seed);
    }
}
