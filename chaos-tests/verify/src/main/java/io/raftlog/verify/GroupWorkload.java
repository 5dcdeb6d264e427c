package io.raftlog.verify;

import java.util.Random;

/**
 * A series of consumer group members, each for a while.
 *
 * <p>Confined to its thread.
 */
final class GroupWorkload implements Client {
    private static final int MOST_POLLS = 80;

    private final int number;
    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final Journal journal;
    private final Stop stop;
    private final Random chance;

    GroupWorkload(int number, ClientLibrary clients, WorkloadPlan plan, Journal journal, Stop stop) {
        this.number = number;
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.chance = new Random(plan.seed() * 41 + number);
    }

    @Override
    public String name() {
        return "member-" + number;
    }

    @Override
    public void life() {
        try (GroupWorkloadMember membership = new GroupWorkloadMember(clients, plan, journal)) {
            int polls = 1 + chance.nextInt(MOST_POLLS);
            for (int i = 0; i < polls && !stop.requested(); i++) {
                if (!membership.poll() || !membership.commit() || !membership.askCommitted()) {
                    return;
                }
            }
        }
    }
}
