package io.raftlog.verify;

import java.util.List;

/**
 * The size of the workload.
 *
 * <p>Immutable.
 *
 * @param lanes the number of producers; the order of records is checked for each one
 * @param rate sends per second, over all lanes
 * @param pollers the number of consumers that read every partition
 * @param members the number of members of the consumer group
 * @param copiers the number of members of a group that copies the topic in transactions; as many standalone
 *     transactional producers run too, if the client library has them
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

    /** The plan for the topic that transactions write to, and for the group that copies to it. */
    WorkloadPlan copies() {
        return new WorkloadPlan(
                topic + "-copies", partitions, replicationFactor, lanes, rate, pollers, members, 0, seed);
    }

    /** Whether a transactional id belongs to this run: to a member of the copying group, or to another producer. */
    public boolean isOwn(String transactionalId) {
        return transactionalId.startsWith(copies().group() + "/");
    }

    /** The name of a further topic or group of this run. */
    public String ownName(String suffix) {
        return topic + "." + suffix;
    }

    /** Whether the name is that of this run's topic or group, or was made by {@link #ownName}. */
    public boolean isOwnName(String name) {
        return name.equals(topic) || name.startsWith(ownName(""));
    }

    /** One plan for each topic of the run, this one first. */
    public List<WorkloadPlan> topics() {
        return copiers == 0 ? List.of(this) : List.of(this, copies());
    }

    /** A small workload with every kind of client. */
    public static WorkloadPlan of(String topic, long seed) {
        return new WorkloadPlan(topic, 3, 3, 4, 400, 2, 2, 2, seed);
    }

    public WorkloadPlan withRate(double sendsPerSecond) {
        return new WorkloadPlan(
                topic, partitions, replicationFactor, lanes, sendsPerSecond, pollers, members, copiers, seed);
    }

    public WorkloadPlan withReplicationFactor(int replicas) {
        return new WorkloadPlan(topic, partitions, replicas, lanes, rate, pollers, members, copiers, seed);
    }

    /** A copy of this plan without transactions, which cluster level 1 does not support. */
    public WorkloadPlan withoutTransactions() {
        return new WorkloadPlan(topic, partitions, replicationFactor, lanes, rate, pollers, members, 0, seed);
    }
}
