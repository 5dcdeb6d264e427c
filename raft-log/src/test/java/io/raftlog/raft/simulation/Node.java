package io.raftlog.raft.simulation;

import com.google.common.collect.Sets;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.format.Format;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.StartGate;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.journal.SavedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine: a disk, and a process that runs a {@link RaftHost} with one replica.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class Node {
    static final Path RAFT_DIRECTORY = Path.of("/simulated/raft");

    private static final Path JOURNALS = StartGate.journalsIn(RAFT_DIRECTORY);
    private static final String JOURNAL_FORCE = "force " + JOURNALS;
    private static final NodeBudgets BUDGETS = NodeBudgets.ofHeap();

    final int id;
    final Cluster cluster;
    final SimulatedDisk disk = new SimulatedDisk();

    /** The snapshot requests that were sent to this node. */
    final List<InstallSnapshotRequestProto> offers = new ArrayList<>();

    /** The entries that {@link Safety} has seen in this node's log. */
    final Set<LogEntryProto> checked = Sets.newIdentityHashSet();

    /** The last entry of the durable checkpoint. */
    long checkpointIndex = -1;

    /** The last process, which may be dead. */
    SimulatedProcess process;

    private final Scheduler scheduler;

    /** The voters when this node was added. A founder is one of them. */
    private final List<RaftMember> firstVoters;

    private @Nullable RaftHost host;
    private @Nullable DigestMachine machine;
    private RaftServer.@Nullable Division replica;
    private @Nullable ReplicaView seen;
    private boolean ready;
    private boolean created;

    /** The disk operations before the process crashes; negative if it is not to. */
    private int operationsLeft = -1;

    Node(int id, Cluster cluster, List<RaftMember> firstVoters) {
        this.id = id;
        this.cluster = cluster;
        this.scheduler = cluster.scheduler;
        this.firstVoters = firstVoters;
        this.process = scheduler.newProcess(this);
        disk.beforeEachStep(this::beforeDiskOperation);
        process.start("start", this::run);
    }

    static RaftMember member(int id) {
        return new RaftMember(id, NodeAddress.parse("n" + id + ".invalid:1"));
    }

    private void run() {
        try {
            host = RaftHost.start(config(), group -> {
                machine = cluster.isPartition ? new DigestMachine.OfPartition(this) : new DigestMachine(this);
                return machine;
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        openReplica();
    }

    /** Does nothing if the replica is open. */
    void openReplica() {
        ready = false;
        try {
            if (firstVoters.contains(member(id))) {
                host().addGroup(Cluster.GROUP, firstVoters, created ? ReplicaHistory.UNKNOWN : ReplicaHistory.NEW);
            } else {
                host().joinGroup(Cluster.GROUP, firstVoters, member(id).address());
            }
            created = true;
            ready = true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RaftHost.Config config() {
        SimulatedProcess own = process;
        return new RaftHost.Config(
                id,
                disk,
                RAFT_DIRECTORY,
                member(id).address(),
                BUDGETS,
                PeerRoutes.DIRECT,
                Cluster.ELECTION_TIMEOUT,
                (reason, cause) -> {
                    own.requireAlive();
                    scheduler.fail(new AssertionError(this + " halts: " + reason + ": " + cause, cause));
                    own.requireAlive();
                },
                cluster.policy,
                () -> Format.NEWEST_LEVEL,
                new HostConfigs.AnyNode(""),
                1);
    }

    private void beforeDiskOperation(String operation) {
        SimulatedProcess caller = Scheduler.current();
        caller.requireAlive();
        // Only the journal's writer holds no monitor while it waits, which another task would block on.
        if (ready && operation.startsWith(JOURNAL_FORCE)) {
            caller.sleep(scheduler.chance.forceNanos());
        }
        if (operationsLeft-- == 0) {
            scheduler.note(() -> "is about to " + operation);
            scheduler.count(Coverage.CRASH_IN_DISK_OPERATION);
            crash();
            caller.requireAlive();
        }
    }

    /** Whether the host has opened its replica, and is not stopping. */
    boolean isReady() {
        return ready;
    }

    RaftHost host() {
        return Objects.requireNonNull(host);
    }

    DigestMachine machine() {
        return Objects.requireNonNull(machine);
    }

    /** Whether the replica believes that it leads. */
    boolean leads() {
        return ready && seen != null && seen.leads();
    }

    /** Ends the process by a power cut or a kill, and starts another one later. */
    void crash() {
        if (!created || !process.isAlive()) {
            return;
        }
        scheduler.note(() -> this + " crashes");
        scheduler.count(Coverage.CRASH);
        end();
        if (scheduler.chance.oneIn(2)) {
            disk.crash();
        } else {
            disk.crashOrKill(scheduler.chance.random);
        }
    }

    /** Crashes the process just before a later disk operation, which may be one of its next start. */
    void crashAfter(int operations) {
        operationsLeft = created ? operations : -1;
    }

    /** Closes the host, and starts another process later. */
    void stop() {
        ready = false;
        process.start("stop", () -> {
            try {
                host().close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            Scheduler.current().requireAlive();
            scheduler.count(Coverage.STOP);
            end();
        });
    }

    private void end() {
        process.kill();
        cluster.network.reset(this, true);
        ready = false;
        host = null;
        machine = null;
        replica = null;
        seen = null;
        scheduler.outside.after(scheduler.chance.faultNanos() / 2, "restart", () -> {
            process = scheduler.newProcess(this);
            process.start("start", this::run);
        });
    }

    /** Checks what the last step has changed. */
    @SuppressWarnings("ReferenceEquality") // An unchanged replica keeps its view.
    void check() {
        if (!findReplica()) {
            return;
        }
        ReplicaView before = seen;
        ReplicaView now = view();
        if (now != before) {
            seen = now;
            if (before != null && now.startIndex() > before.startIndex()) {
                scheduler.count(Coverage.PURGE);
            }
            cluster.safety.changed(this, before == null ? now.blank() : before, now);
        }
        if (host != null && !host.activity().diverged().isEmpty()) {
            cluster.safety.fail(
                    this + " has diverged: " + host.activity().diverged().values());
        }
    }

    private boolean findReplica() {
        if (replica != null && replica.getInfo().isAlive()) {
            return true;
        }
        replica = null;
        RaftServer.Division open = machine == null ? null : machine.openReplica();
        if (open != null) {
            replica = open;
            seen = null;
        }
        return replica != null;
    }

    /** The replica's state in this moment, or its last one if it has closed. */
    ReplicaView view() {
        return findReplica() ? ReplicaView.of(Objects.requireNonNull(replica), seen) : Objects.requireNonNull(seen);
    }

    /** Whether a power cut would leave the entry. This asks the disk, and not the code under test. */
    boolean hasForced(LogEntryProto entry) {
        return entry.getIndex() <= checkpointIndex
                || disk.isDurable(
                        entry.toByteArray(), file -> file.startsWith(JOURNALS) || file.endsWith(SavedLog.FILE));
    }

    boolean hasForcedAnyEntry() {
        return checkpointIndex >= 0 || checked.stream().anyMatch(this::hasForced);
    }

    @Override
    public String toString() {
        return "n" + id;
    }
}
