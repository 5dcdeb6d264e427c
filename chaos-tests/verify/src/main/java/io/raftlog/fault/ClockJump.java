package io.raftlog.fault;

import io.raftlog.tls.ClusterAuthority;
import java.time.Duration;

/**
 * Changes a node's clock; healing changes it back.
 *
 * @param by how far the clock jumps forward; negative for a jump backward
 */
public record ClockJump(int node, Duration by) implements NodeFault {
    /**
     * Returns a jump in the same direction after which all certificates are still valid. A node whose clock is further
     * off is right to refuse them.
     */
    public ClockJump withinCertificates() {
        return new ClockJump(
                node,
                Duration.ofMillis(by.toMillis()
                        % ClusterAuthority.ADMIN_LIFETIME.dividedBy(2).toMillis()));
    }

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
