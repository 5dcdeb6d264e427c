package io.raftlog.verify;

import java.util.Random;

/**
 * Runs short-lived members of a consumer group, one after the other.
 *
 * <p>Confined to its thread.
 */
final class GroupWorkload implements WorkloadClient {
    private static final int MAX_POLLS = 80;

    private final int number;
    private final ClientLibrary clients;
    private final WorkloadPlan plan;
    private final WorkloadJournal journal;
    private final StopSignal stop;
    private final Random random;

    GroupWorkload(int number, ClientLibrary clients, WorkloadPlan plan, WorkloadJournal journal, StopSignal stop) {
        this.number = number;
        this.clients = clients;
        this.plan = plan;
        this.journal = journal;
        this.stop = stop;
        this.random = new Random(plan.seed() * 41 + number);
    }

    @Override
    public String name() {
        return "member-" + number;
    }

    @Override
    public void run() {
        try (GroupWorkloadMember membership = new GroupWorkloadMember(clients, plan, journal)) {
            int polls = 1 + random.nextInt(MAX_POLLS);
            for (int i = 0; i < polls && !stop.requested(); i++) {
                if (!membership.poll() || !membership.commit() || !membership.fetchCommitted()) {
                    return;
                }
            }
        }
    }
}
