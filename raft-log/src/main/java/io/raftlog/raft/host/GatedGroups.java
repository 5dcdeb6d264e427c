package io.raftlog.raft.host;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.ReplicaFiles;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.gate.DurableMark;
import io.raftlog.raft.gate.StartGate;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;

/**
 * Runs the start gate for each group. A group's state machine is created before Ratis needs it, because the gate checks
 * the Raft log against the state machine's files.
 *
 * <p>Thread-safe.
 */
final class GatedGroups implements AutoCloseable {
    private final StartGate gate;
    private final Function<UUID, ReplicatedStateMachine> machines;
    private final Map<UUID, Admitted> waiting = new ConcurrentHashMap<>();

    /** What the usable quarantined replicas have. Reading that opens their files, which do not change. */
    @GuardedBy("this")
    private final Map<UUID, QuarantinedCopy> copies = new HashMap<>();

    /** A state machine that passed the start gate, together with its durable mark. */
    record Admitted(ReplicatedStateMachine machine, DurableMark mark) {}

    /** A state machine that is opened only for its files. */
    private record OpenReplica(ReplicatedStateMachine machine) implements AutoCloseable {
        Optional<ReplicaFiles> files() {
            return machine.files();
        }

        EntryPosition checkpoint() {
            return restoredOf(machine).last();
        }

        @Override
        public void close() {
            machine.closed();
        }
    }

    private GatedGroups(StartGate gate, Function<UUID, ReplicatedStateMachine> machines) {
        this.gate = gate;
        this.machines = machines;
    }

    /** Checks every group in {@code config.directory()}. */
    static GatedGroups open(RaftHost.Config config, Function<UUID, ReplicatedStateMachine> machines)
            throws IOException {
        var gate = StartGate.open(
                config.disk(),
                config.directory(),
                failure -> config.failStop().halt("writing a durable mark failed", failure));
        var groups = new GatedGroups(gate, machines);
        try {
            for (UUID group : gate.present()) {
                groups.admit(group, ReplicaHistory.UNKNOWN);
            }
            gate.finishRecovery();
        } catch (IOException | RuntimeException e) {
            groups.abandonAll();
            gate.close();
            throw e;
        }
        return groups;
    }

    /**
     * Creates the group's state machine, and returns whether the start gate allows the group to be opened. If so, the
     * state machine is kept until {@link #take} is called.
     */
    synchronized boolean admit(UUID groupId, ReplicaHistory history) throws IOException {
        if (gate.quarantined().containsKey(groupId)) {
            return false;
        }
        copies.remove(groupId);
        ReplicatedStateMachine machine;
        try {
            machine = machineOf(groupId);
        } catch (CorruptLogException corrupt) {
            gate.keepJournal(groupId);
            gate.quarantine(groupId, String.valueOf(corrupt.getMessage()));
            return false;
        }
        boolean admitted = false;
        try {
            Optional<DurableMark> mark = gate.admit(groupId, machine.files(), restoredOf(machine), history);
            mark.ifPresent(open -> waiting.put(groupId, new Admitted(machine, open)));
            admitted = mark.isPresent();
            return admitted;
        } finally {
            if (!admitted) {
                machine.closed();
            }
        }
    }

    private ReplicatedStateMachine machineOf(UUID groupId) throws CorruptLogException {
        try {
            return machines.apply(groupId);
        } catch (RuntimeException e) {
            throw Throwables.getCausalChain(e).stream()
                    .filter(CorruptLogException.class::isInstance)
                    .map(CorruptLogException.class::cast)
                    .findFirst()
                    .orElseThrow(() -> e);
        }
    }

    /** See {@link GroupRecovery#quarantinedCopy}. */
    synchronized Optional<QuarantinedCopy> quarantinedCopy(UUID groupId) throws IOException {
        if (gate.hasLog(groupId)) {
            return Optional.empty();
        }
        if (!copies.containsKey(groupId)) {
            readQuarantined(groupId).ifPresent(copy -> copies.put(groupId, copy));
        }
        return Optional.ofNullable(copies.get(groupId));
    }

    private Optional<QuarantinedCopy> readQuarantined(UUID groupId) throws IOException {
        try {
            // The first two steps change the files, so each step opens them again.
            if (gate.hasKeptJournal(groupId)) {
                try (var replica = new OpenReplica(machineOf(groupId))) {
                    gate.replayKeptJournal(groupId, replica.files(), replica.checkpoint());
                }
            }
            if (gate.hasUnreplayed(groupId)) {
                try (var replica = new OpenReplica(machineOf(groupId))) {
                    gate.restoreUnreplayed(groupId, replica.files(), replica.checkpoint());
                }
            }
            try (var replica = new OpenReplica(machineOf(groupId))) {
                return gate.readQuarantined(groupId, replica.files(), replica.checkpoint());
            }
        } catch (CorruptLogException unusable) {
            return Optional.empty();
        }
    }

    /** See {@link GroupRecovery#copyIn}. */
    Optional<QuarantinedCopy> copyIn(ReplicatedStateMachine machine) throws IOException {
        return gate.readWithoutLog(
                machine.files().orElseThrow(), restoredOf(machine).last());
    }

    /** See {@link StartGate#reinstate}. */
    synchronized boolean reinstate(UUID groupId, long term, List<LogEntryProto> entries) throws IOException {
        copies.remove(groupId);
        try (var replica = new OpenReplica(machineOf(groupId))) {
            return gate.reinstate(groupId, replica.files(), replica.checkpoint(), term, entries);
        }
    }

    private static MachineContent restoredOf(ReplicatedStateMachine machine) {
        return machine.restored()
                .map(position -> new MachineContent(position, machine.restoredFromSeed()))
                .orElse(MachineContent.NOTHING);
    }

    /** Hands over the state machine and durable mark of an admitted group. The caller must close both. */
    Admitted take(UUID groupId) {
        Admitted admitted = waiting.remove(groupId);
        if (admitted == null) {
            throw new IllegalStateException("group " + groupId + " did not pass the start gate");
        }
        return admitted;
    }

    /** Closes the state machine of an admitted group, unless {@link #take} has handed it over. */
    void abandon(UUID groupId) throws IOException {
        Admitted admitted = waiting.remove(groupId);
        if (admitted != null) {
            admitted.machine().closed();
            admitted.mark().close();
        }
    }

    /**
     * Appends entries to the Raft log of a group that the start gate has admitted, and closes the group's state
     * machine. {@link #take} must not have been called for the group.
     */
    synchronized void append(UUID groupId, long term, List<LogEntryProto> entries) throws IOException {
        EntryPosition checkpoint = restoredOf(
                        Objects.requireNonNull(waiting.get(groupId)).machine())
                .last();
        abandon(groupId);
        gate.append(groupId, checkpoint, term, entries);
    }

    /** See {@link StartGate#create}. */
    synchronized void create(UUID groupId, long term) throws IOException {
        gate.create(groupId, term);
    }

    synchronized void quarantine(UUID groupId, String reason) throws IOException {
        if (!gate.quarantined().containsKey(groupId)) {
            gate.quarantine(groupId, reason);
        }
    }

    private void abandonAll() throws IOException {
        for (UUID group : Set.copyOf(waiting.keySet())) {
            abandon(group);
        }
    }

    Map<UUID, String> quarantined() {
        return gate.quarantined();
    }

    synchronized void discard(UUID groupId) throws IOException {
        copies.remove(groupId);
        gate.discard(groupId);
    }

    /** See {@link StartGate#stopped}. */
    synchronized void stopped(Set<UUID> groups) throws IOException {
        gate.stopped(groups);
    }

    @Override
    public void close() throws IOException {
        abandonAll();
        gate.close();
    }
}
