package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.repair.RepairController;
import io.raftlog.broker.cluster.repair.RepairLoop;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.plan.Planner;
import io.raftlog.metadata.v1.Command;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the {@link RepairController} and the {@link Planner} on the metadata leader, and proposes their commands. It
 * keeps no plan between two runs, so a new leader continues where the previous one stopped.
 *
 * <p>Confined to one thread.
 */
public final class PlannerTask {
    /** A new image also causes a run. The interval is for changes of the inputs and of the leader. */
    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final BooleanSupplier leads;
    private final Supplier<MetadataImage> images;
    private final RepairLoop repair;
    private final MembershipReports reports;

    /** @param leads whether this node leads the metadata group */
    public PlannerTask(
            BooleanSupplier leads, Supplier<MetadataImage> images, RepairLoop repair, MembershipReports reports) {
        this.leads = leads;
        this.images = images;
        this.repair = repair;
        this.reports = reports;
    }

    /** Plans one round. Returns the delay before the next run. */
    public Duration run() throws InterruptedException {
        if (leads.getAsBoolean()) {
            RepairController.Decision decision = repair.decide(images.get());
            propose(decision.commands());
            propose(Planner.next(images.get(), decision.inputs()));
        } else {
            repair.reset();
        }
        return INTERVAL;
    }

    /** Waits for each command, so that others get their turn in between and the next round sees the result. */
    private void propose(List<Command> commands) throws InterruptedException {
        for (Command command : commands) {
            if (!leads.getAsBoolean()) {
                return;
            }
            try {
                reports.report(command).get();
            } catch (ExecutionException logged) {
                return; // The next round plans again.
            }
        }
    }
}
