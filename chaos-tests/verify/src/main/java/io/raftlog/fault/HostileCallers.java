package io.raftlog.fault;

import io.raftlog.fault.hostile.Attack;
import io.raftlog.fault.hostile.Victim;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Attacks a node with every {@link Attack} that leaves no state behind. The seed determines the order. The injection
 * fails if the node stops serving a well-behaved client.
 */
public record HostileCallers(int node, long seed) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.HOSTILE;
    }

    @Override
    public boolean lasts() {
        return false;
    }

    @Override
    public void inject(Testbed testbed) {
        var random = new Random(seed);
        List<Attack> attacks = new ArrayList<>(List.of(Attack.values()));
        attacks.removeIf(Attack::leavesState);
        Collections.shuffle(attacks, random);
        Victim victim = Victim.of(testbed.cluster(), node, "hostile", Victim.PARTITIONS);
        attacks.forEach(attack -> victim.endure(attack, random));
        // Delete the attacked topic: it has only one replica, so it would not survive later faults.
        victim.deleteTopic();
    }

    @Override
    public void heal(Testbed testbed) {}

    @Override
    public String description() {
        return "hostile callers on all ports of node " + node;
    }
}
