package io.raftlog.metadata.plan;

import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import java.util.ArrayList;
import java.util.List;

/** Decides what the metadata leader proposes next to give every partition its replicas. */
public final class Planner {
    private Planner() {}

    /**
     * Returns the commands of one round, in their order: they queue repairs, and start moves that were queued before.
     * The result is empty if there is nothing to do until the image or the inputs change.
     */
    public static List<Command> next(MetadataImage image, PlanInputs inputs) {
        List<Command> commands =
                new ArrayList<>(Commands.planMoves(RepairPlan.of(image, inputs).moves()));
        commands.addAll(Commands.startMoves(CopySchedule.startable(image, inputs)));
        return commands;
    }
}
