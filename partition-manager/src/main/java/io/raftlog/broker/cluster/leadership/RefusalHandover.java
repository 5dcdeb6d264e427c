package io.raftlog.broker.cluster.leadership;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands leadership over while this node refuses new records, because its disk is nearly full or it is not ready, to
 * nodes that take them. Repeated for as long as it refuses: a transfer may fail, and an election may bring leadership
 * back.
 *
 * <p>Confined to one thread.
 */
public final class RefusalHandover {
    private static final Logger LOG = LoggerFactory.getLogger(RefusalHandover.class);
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);
    private static final Duration WITHIN = Duration.ofSeconds(5);
    /** When all nodes start, the first one that is ready must not get the leadership of everything. */
    private static final int LOOKS_TO_START = 5;

    private final BooleanSupplier low;
    private final BooleanSupplier serves;
    private final RaftGroups groups;
    private final Duration heardWithin;
    private final IntPredicate mayLead;
    /** How many passes in a row found that this node is not ready. */
    private int looksInVain;

    /**
     * @param low whether this node refuses new records for lack of disk space
     * @param serves whether this node is ready
     * @param heardWithin a follower counts as alive if it answered within this time
     * @param mayLead nodes that take new records; others would hand the leadership back
     */
    public RefusalHandover(
            BooleanSupplier low,
            BooleanSupplier serves,
            RaftGroups groups,
            Duration heardWithin,
            IntPredicate mayLead) {
        this.low = low;
        this.serves = serves;
        this.groups = groups;
        this.heardWithin = heardWithin;
        this.mayLead = mayLead;
    }

    public Duration pass() throws InterruptedException {
        looksInVain = serves.getAsBoolean() ? 0 : looksInVain + 1;
        if (low.getAsBoolean() || looksInVain > LOOKS_TO_START) {
            int handedOver = new LeadershipHandover(groups, heardWithin, mayLead).handOver(WITHIN);
            if (handedOver > 0) {
                LOG.info("handed over {} groups to nodes that take new records", handedOver);
            }
        }
        return LOOK_EVERY;
    }
}
