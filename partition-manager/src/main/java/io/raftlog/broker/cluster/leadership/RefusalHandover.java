package io.raftlog.broker.cluster.leadership;

import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands leadership over to other nodes while this node cannot do a leader's work: it is not ready, its disk is
 * full, it is impaired, a replica is damaged, or consumers wait at a dead follower. It keeps trying, because a transfer may fail, and an election may bring
 * leadership back.
 *
 * <p>Confined to one thread.
 */
public final class RefusalHandover {
    private static final Logger LOG = LoggerFactory.getLogger(RefusalHandover.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(5);
    /**
     * An unready node keeps its leadership for this many passes. Otherwise, when all nodes start together, the first
     * node to be ready would become the leader of every group.
     */
    private static final int STARTUP_GRACE_PASSES = 5;

    private final BooleanSupplier unfit;
    private final Supplier<Set<UUID>> unwanted;
    private final BooleanSupplier ready;
    private final RaftGroups groups;
    private final Duration contactTimeout;
    private final IntPredicate mayLead;
    private final LongSupplier roundTripMs;
    /** How many passes in a row found that this node is not ready. */
    private int unreadyPasses;

    /**
     * @param unfit whether this node's disk is full, or the node is impaired
     * @param unwanted the groups to hand over even if this node is fit
     * @param ready whether this node is ready
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param mayLead tests whether a node may lead; any other would transfer the leadership
     *     back
     * @param roundTripMs the round-trip time to the nearest majority
     */
    public RefusalHandover(
            BooleanSupplier unfit,
            Supplier<Set<UUID>> unwanted,
            BooleanSupplier ready,
            RaftGroups groups,
            Duration contactTimeout,
            IntPredicate mayLead,
            LongSupplier roundTripMs) {
        this.unfit = unfit;
        this.unwanted = unwanted;
        this.ready = ready;
        this.groups = groups;
        this.contactTimeout = contactTimeout;
        this.mayLead = mayLead;
        this.roundTripMs = roundTripMs;
    }

    public Duration run() throws InterruptedException {
        unreadyPasses = ready.getAsBoolean() ? 0 : unreadyPasses + 1;
        boolean all = unfit.getAsBoolean() || unreadyPasses > STARTUP_GRACE_PASSES;
        var handover = new LeadershipHandover(groups, contactTimeout, mayLead, roundTripMs);
        int handedOver = all ? handover.handOverAll(HANDOVER_TIMEOUT) : handover.handOver(unwanted, HANDOVER_TIMEOUT);
        if (handedOver > 0) {
            LOG.info("handed over {} groups that this node cannot lead", handedOver);
        }
        return CHECK_INTERVAL;
    }
}
