package io.raftlog.raft.owner;

import io.raftlog.eventloop.Strand;
import io.raftlog.raft.patch.DelegatingService;
import io.raftlog.raft.patch.Scheduler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * A Ratis replica with the {@link Strand} that owns it. Other threads may read its state, which can be stale, and change it only by steps.
 *
 * <p>Thread-safe.
 */
public final class OwnedReplica implements Executor {
    /** What the owner needs from the replica's state machine. */
    public interface Machine {
        /** Whether applying this entry may wait for the disk. */
        boolean mayBlockToApply(LogEntryProto entry);

        /** Called if a step throws, which leaves the replica in an unknown state. */
        void stepFailed(Throwable cause);
    }

    private final RaftServerImpl replica;
    private final Strand strand;
    private final ScopedValue.Carrier scheduler;
    private final Machine machine;

    /** Call this while the state machine is initialized, once the replica has its Raft log. */
    OwnedReplica(RaftServer.Division division, ScheduledExecutorService loop, Machine machine) {
        this.replica = (RaftServerImpl) division;
        this.machine = machine;
        this.strand = new Strand(division.getMemberId().toString(), loop, this::run);
        this.scheduler = ScopedValue.where(Scheduler.CURRENT, new RoleScheduler(replica, strand));
        // A follower completes its appends on this executor. A leader waits on it for the reply of its successor,
        // even if it is deposed before the task's turn.
        replica.serverExecutor = new DelegatingService(task -> {
            boolean leads = replica.getInfo().isLeader();
            strand.execute(() -> leads, task);
        });
        Applier.install(replica, strand, machine);
    }

    private void run(Runnable step) {
        try {
            scheduler.run(step);
        } catch (RuntimeException | Error e) {
            machine.stepFailed(e);
        }
    }

    public RaftServer.Division division() {
        return replica;
    }

    /** Whether Ratis has started the replica, and it has not begun to close. Before its start, a call could keep it from ever starting. */
    public boolean isOpen() {
        return replica.startComplete.get() && replica.getInfo().isAlive();
    }

    /** See {@link Strand#execute(Runnable)}. */
    @Override
    public void execute(Runnable step) {
        strand.execute(step);
    }

    /** See {@link Strand#schedule}. */
    public Future<?> schedule(Runnable step, long delayNanos) {
        return strand.schedule(step, delayNanos);
    }

    /** See {@link Strand#position}. */
    public long position() {
        return strand.position();
    }

    /** Like {@link #call(BooleanSupplier, CheckedSupplier)}, for a step that never blocks. */
    public <T> CompletableFuture<T> call(CheckedSupplier<CompletableFuture<T>, IOException> step) {
        return call(() -> false, step);
    }

    /**
     * Runs a step if the replica {@linkplain #isOpen is open} in its turn. The result is that of the step's future, or what it throws.
     *
     * @param mayBlock see {@link Strand#execute(BooleanSupplier, Runnable)}
     */
    public <T> CompletableFuture<T> call(
            BooleanSupplier mayBlock, CheckedSupplier<CompletableFuture<T>, IOException> step) {
        var result = new CompletableFuture<T>();
        strand.execute(mayBlock, () -> {
            try {
                if (!isOpen()) {
                    throw OwnedReplicas.notOpen(replica.getMemberId().getGroupId());
                }
                step.get().whenComplete((value, failure) -> {
                    if (failure == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Submits a proposal or a read. */
    public CompletableFuture<RaftClientReply> submit(RaftClientRequest request) {
        return call(() -> replica.submitClientRequestAsync(request));
    }

    public CompletableFuture<RaftClientReply> submit(TransferLeadershipRequest request) {
        return call(() -> replica.transferLeadershipAsync(request));
    }

    public CompletableFuture<RaftClientReply> submit(SetConfigurationRequest request) {
        return call(() -> replica.setConfigurationAsync(request));
    }

    /** Closes the replica after the steps that are queued. It applies its committed entries first. */
    public CompletableFuture<Void> close() {
        return CompletableFuture.runAsync(replica::close, strand::fork);
    }
}
