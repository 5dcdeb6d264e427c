package org.apache.ratis.server.impl;

import io.raftlog.eventloop.Strand;
import java.util.concurrent.CompletableFuture;

/** Injected bugs in an election. */
public final class ElectionBugs {
    private ElectionBugs() {}

    static void leadsInALaterStep(LeaderElection.ServerInterface replica) {
        Strand.await(CompletableFuture.completedFuture(null), 0);
        replica.changeToLeader();
    }
}
