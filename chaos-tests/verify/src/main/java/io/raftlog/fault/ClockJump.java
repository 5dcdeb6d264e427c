package io.raftlog.fault;

import java.time.Duration;

/**
 * Changes a node's clock; healing changes it back.
 *
 * @param by how far the clock jumps forward; negative for a jump backward
 */
public record ClockJump(int node, Duration by) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.CLOCK;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.clocks().set(node, by);
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.clocks().set(node, Duration.ZERO);
    }

    @Override
    public String description() {
        return "the clock of node " + node + " " + by.abs().toSeconds() + " s " + (by.isNegative() ? "back" : "ahead");
    }
}
