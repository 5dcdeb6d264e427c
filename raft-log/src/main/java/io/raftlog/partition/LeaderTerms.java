package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.Barrier;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the terms in which this replica leads. In each term a {@link PartitionLeader} handles the appends. If a
 * proposal fails, the {@code PartitionLeader} is discarded and a barrier entry is proposed. Once the barrier is
 * applied, the outcome of all earlier proposals is known, and a new {@code PartitionLeader} is created for the same
 * term.
 *
 * <p>Thread-safe.
 */
final class LeaderTerms {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTerms.class);
    private static final long BARRIER_RETRY_MS = 50;

    private final PartitionId id;
    private final Supplier<OpenFiles> files;
    private final Runnable wakeReaders;
    private final PartitionLeader.Limits limits;
    private final Executor executor;
    private final Supplier<RaftGroupHandle> group;
    /** The current handler of appends, or null. Written under the lock. */
    private volatile @Nullable PartitionLeader leader;
    /** The term in which this replica is the leader, or 0 if it is not. Written under the lock. */
    private volatile long term;

    /**
     * @param wakeReaders wakes all waiting readers after this replica has started or stopped accepting appends
     * @param group supplies the Raft group; called only after this replica has become the leader
     */
    LeaderTerms(
            PartitionId id,
            Supplier<OpenFiles> files,
            Runnable wakeReaders,
            PartitionLeader.Limits limits,
            Executor executor,
            Supplier<RaftGroupHandle> group) {
        this.id = id;
        this.files = files;
        this.wakeReaders = wakeReaders;
        this.limits = limits;
        this.executor = executor;
        this.group = group;
    }

    /**
     * The handler of appends. Null on a follower, and on a leader until the outcome of all earlier entries is known.
     */
    @Nullable
    PartitionLeader leader() {
        return leader;
    }

    /** The term in which this replica leads; 0 if it does not lead. */
    long term() {
        return term;
    }

    /** Starts a leader term. Called by the apply thread once every entry of earlier terms is applied. */
    synchronized void begin(long newTerm) {
        term = newTerm;
        startLeading(newTerm);
    }

    /** Resumes accepting appends. Called by the apply thread once a barrier of this term is applied. */
    synchronized void continueAfterBarrier(long barrierTerm) {
        if (term == barrierTerm && leader == null) {
            startLeading(barrierTerm);
        }
    }

    /**
     * Creates a {@link PartitionLeader} from the applied state. That state is up to date, because the apply thread
     * calls this method only when no proposal is in flight and every earlier entry is applied.
     */
    private void startLeading(long ofTerm) {
        stopLeading();
        AppliedCommands applied = files.get().applied();
        long appliedIndex = applied.position().map(EntryPosition::index).orElse(-1L);
        files.get().writes().settleEnd(appliedIndex, applied.nextOffset());
        leader = new PartitionLeader(ofTerm, applied, group.get(), limits, () -> settle(ofTerm));
        LOG.debug("partition {} accepts appends in term {} from offset {}", id, ofTerm, applied.nextOffset());
        wakeReaders.run();
    }

    /** Ends the leader term, and wakes waiting readers so that they can find the new leader. */
    void end() {
        synchronized (this) {
            term = 0;
            stopLeading();
        }
        wakeReaders.run();
    }

    /** Ends the leader term for good, and gives up the leadership of the Raft group. Called by the apply thread. */
    void resign() {
        long resigned = term;
        end();
        if (resigned != 0) {
            executor.execute(() -> stepDown(resigned));
        }
    }

    private void stepDown(long ofTerm) {
        RaftGroupStatus status;
        try {
            status = group.get().status();
        } catch (IllegalStateException closed) {
            return;
        }
        if (status.leader() && status.term() == ofTerm) {
            group.get()
                    .stepDown()
                    .whenCompleteAsync(
                            (reply, failure) -> stepDown(ofTerm),
                            CompletableFuture.delayedExecutor(BARRIER_RETRY_MS, TimeUnit.MILLISECONDS, executor));
        }
    }

    private void stopLeading() {
        PartitionLeader ended = leader;
        leader = null;
        if (ended != null) {
            ended.end();
        }
    }

    /**
     * Handles a failed proposal: stops accepting appends and, if this replica still leads, proposes a barrier entry.
     * Once the barrier is applied, it is known which earlier proposals were committed.
     */
    private void settle(long ofTerm) {
        synchronized (this) {
            PartitionLeader failed = leader;
            if (failed != null && failed.term() == ofTerm) {
                leader = null;
            }
        }
        executor.execute(() -> proposeBarrier(ofTerm));
    }

    private void proposeBarrier(long ofTerm) {
        if (term != ofTerm) {
            return;
        }
        RaftGroupHandle own = group.get();
        own.propose(PartitionLogCommandCodec.encode(new Barrier(ofTerm), own.clusterLevel()), List.of())
                .whenComplete((reply, failure) -> {
                    if (failure != null) {
                        CompletableFuture.delayedExecutor(BARRIER_RETRY_MS, TimeUnit.MILLISECONDS, executor)
                                .execute(() -> proposeBarrier(ofTerm));
                    }
                });
    }
}
