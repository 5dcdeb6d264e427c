package io.raftlog.raft.owner;

import io.raftlog.eventloop.Strand;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.impl.ServerState;
import org.apache.ratis.server.impl.StateMachineUpdater;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitForSignal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a replica's committed entries in steps of its strand. It takes the place of the signal that would wake Ratis' apply thread.
 *
 * <p>Confined to the replica's strand.
 */
final class Applier extends AwaitForSignal {
    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);

    /** More entries than this are applied off the loop, as after a restart. */
    private static final int MAX_ENTRIES_ON_LOOP = 256;

    private final RaftServerImpl replica;
    private final StateMachineUpdater updater;
    private final Strand strand;
    private final OwnedReplica.Machine machine;
    private boolean queued;

    private Applier(RaftServerImpl replica, StateMachineUpdater updater, Strand strand, OwnedReplica.Machine machine) {
        super(replica.getMemberId());
        this.replica = replica;
        this.updater = updater;
        this.strand = strand;
        this.machine = machine;
    }

    /** Ratis creates the Raft log and the updater lazily, so this call creates both. */
    static void install(RaftServerImpl replica, Strand strand, OwnedReplica.Machine machine) {
        ServerState state = replica.getState();
        var _ = state.log.get();
        StateMachineUpdater updater = state.stateMachineUpdater.get();
        updater.awaitForSignal = new Applier(replica, updater, strand, machine);
    }

    @Override
    public void signal() {
        if (isStopped()) {
            return;
        }
        if (updater.stopIndex.get() != null) {
            // The close that signals is about to close the Raft log, so the rest cannot wait for a later step.
            tryApply();
            updater.stop();
        } else if (!queued) {
            queued = true;
            strand.execute(this::mayBlock, this::step);
        }
    }

    private boolean isStopped() {
        return updater.state == StateMachineUpdater.State.STOP;
    }

    private boolean mayBlock() {
        RaftLog log = replica.getRaftLog();
        long applied = updater.getLastAppliedIndex();
        long committed = log.getLastCommittedIndex();
        if (updater.state != StateMachineUpdater.State.RUNNING
                || !log.isOpened()
                || committed - applied > MAX_ENTRIES_ON_LOOP) {
            return true;
        }
        try {
            for (long index = applied + 1; index <= committed; index++) {
                LogEntryProto entry = log.get(index);
                if (entry != null && machine.mayBlockToApply(entry)) {
                    return true;
                }
            }
            return false;
        } catch (IOException | RuntimeException reportedByTheStep) {
            return true;
        }
    }

    private void step() {
        queued = false;
        if (!isStopped() && !tryApply()) {
            replica.close();
        }
    }

    private boolean tryApply() {
        try {
            if (updater.state == StateMachineUpdater.State.RELOAD) {
                updater.reload();
            }
            // Each entry is applied within this call, so there is no future to wait for.
            var _ = updater.applyLog(CompletableFuture.completedFuture(null));
            return true;
        } catch (IOException | RuntimeException | Error e) {
            updater.state = StateMachineUpdater.State.EXCEPTION;
            LOG.error("{} cannot apply its entries", replica.getMemberId(), e);
            return false;
        }
    }
}
