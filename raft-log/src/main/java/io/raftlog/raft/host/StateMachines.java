package io.raftlog.raft.host;

import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.machine.Journals;
import io.raftlog.raft.machine.RatisLogBackedStateMachine;
import io.raftlog.raft.machine.RatisStateMachine;
import io.raftlog.raft.workaround.ExpectedCloses;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Adapts the state machines of the groups that have passed the start gate to Ratis, and owns the journals and threads that they
 * share.
 *
 * <p>Thread-safe.
 */
final class StateMachines implements AutoCloseable {
    /** The threads that read for lagging followers. They are few, so that these reads do not saturate the disk. */
    private static final int READ_THREADS = 2;

    private final RaftHost.Config config;
    private final RaftProperties properties;
    private final GatedGroups gate;
    private final ExpectedCloses closes;
    private final Checkpointer checkpointer;
    private final GroupActivity activity;
    private final ExecutorService reads =
            Executors.newFixedThreadPool(READ_THREADS, DaemonThreads.named("follower-reads"));
    private final Journals journals;
    private final AtomicLong unreplicated = new AtomicLong();

    StateMachines(
            RaftHost.Config config,
            RaftProperties properties,
            GatedGroups gate,
            ExpectedCloses closes,
            Checkpointer checkpointer,
            GroupActivity activity,
            EventLoops loops) {
        this.config = config;
        this.properties = properties;
        this.gate = gate;
        this.closes = closes;
        this.checkpointer = checkpointer;
        this.activity = activity;
        this.journals = new Journals(
                config.disk(), StartGate.journalsIn(config.directory()), config.raftLog(), config.failStop(), loops);
    }

    /** Called by Ratis when it opens a group, which must have passed the start gate. */
    StateMachine of(RaftGroupId groupId) {
        GatedGroups.Admitted admitted = gate.take(groupId.getUuid());
        ReplicatedStateMachine machine = admitted.machine();
        EntrySizes.check(machine, properties);
        BooleanSupplier closingExpected = () -> closes.expects(groupId.getUuid());
        RatisStateMachine adapter = machine instanceof LogBackedStateMachine logBacked
                ? new RatisLogBackedStateMachine(
                        logBacked,
                        config.disk(),
                        admitted.mark(),
                        journals::open,
                        config.failStop(),
                        closingExpected,
                        checkpointer,
                        config.clusterLevel(),
                        new RatisLogBackedStateMachine.Shared(reads, unreplicated))
                : new RatisStateMachine(
                        machine,
                        config.disk(),
                        admitted.mark(),
                        journals::open,
                        config.failStop(),
                        closingExpected,
                        checkpointer,
                        config.clusterLevel());
        adapter.reportTo(activity);
        return adapter;
    }

    Journals journals() {
        return journals;
    }

    long unreplicatedBytes() {
        return unreplicated.get();
    }

    @Override
    public void close() throws IOException {
        reads.shutdown();
        journals.close();
    }
}
