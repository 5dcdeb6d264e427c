package io.raftlog.raft.host;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.QuarantinedCopy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.ReplicaState;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.election.ElectionTrigger;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.transport.PeerIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * The operations on local replicas with which a cluster recovers from a lost majority. They work without a quorum.
 *
 * <p>Thread-safe.
 */
public final class GroupRecovery {

    private final RaftServer server;
    private final ElectionTrigger elections;
    private final GroupLifecycle lifecycle;
    private final GatedGroups gate;

    GroupRecovery(RaftServer server, ElectionTrigger elections, GroupLifecycle lifecycle, GatedGroups gate) {
        this.gate = gate;
        this.server = server;
        this.elections = elections;
        this.lifecycle = lifecycle;
    }

    /** Returns the state of the local replica; empty if the group is not open on this node. */
    public Optional<ReplicaState> state(UUID groupId) {
        try {
            RaftServer.Division division = server.getDivision(RaftGroupId.valueOf(groupId));
            // A replica that is opening or closing has no position, and must not be mistaken for an empty one.
            // getRaftLog() is called only because it throws while the replica is opening. The isAlive check below
            // detects a closing replica.
            division.getRaftLog();
            var state = new ReplicaState(
                    division.getInfo().getCurrentTerm(),
                    division.getInfo().isLeader(),
                    elections.position(groupId).map(ReplicaPosition::last).orElse(EntryPosition.NONE),
                    PeerIds.nodeIds(division.getRaftConf().getCurrentPeers()),
                    PeerIds.nodeIds(division.getRaftConf().getPreviousPeers()));
            return division.getInfo().isAlive() ? Optional.of(state) : Optional.empty();
        } catch (IOException | IllegalStateException notOpen) {
            return Optional.empty();
        }
    }

    /**
     * Returns what a quarantined replica still has; empty if that is nothing usable, or if it is not quarantined. A replica
     * without a Raft log counts as quarantined. The first call opens and closes its state machine.
     */
    public Optional<QuarantinedCopy> quarantinedCopy(UUID groupId) throws IOException {
        return gate.quarantinedCopy(groupId);
    }

    /**
     * Returns what a {@link #takeOver} would keep of a state machine's files if they were a replica without a Raft log; empty if that is
     * nothing. The state machine belongs to no group, and the caller closes it.
     */
    public Optional<QuarantinedCopy> copyIn(ReplicatedStateMachine machine) throws IOException {
        return gate.copyIn(machine);
    }

    /**
     * Returns the commands after {@code index} in the local Raft log, committed or not.
     *
     * @throws IOException if the group is not open, or some of these entries are purged or truncated meanwhile
     */
    public List<ByteBuffer> commandsAfter(UUID groupId, long index) throws IOException {
        RaftLog log = server.getDivision(RaftGroupId.valueOf(groupId)).getRaftLog();
        List<ByteBuffer> commands = new ArrayList<>();
        for (long next = index + 1, end = log.getNextIndex(); next < end; next++) {
            LogEntryProto entry = log.get(next);
            if (entry == null) {
                throw new IOException("entry " + next + " is no longer in the Raft log of group " + groupId);
            }
            if (entry.hasStateMachineLogEntry()) {
                commands.add(Bytes.buffer(entry.getStateMachineLogEntry().getLogData()));
            }
        }
        return commands;
    }

    /**
     * Durably makes the local replica the only voter of its group, and leaves the group closed. When the replica is
     * reopened, it elects itself and commits its whole log. Entries that only other replicas have are lost. A missing
     * replica is created empty, and a quarantined one continues with its {@link #quarantinedCopy}.
     * Idempotent for a given term, so a caller can repeat the call after a crash.
     *
     * @param term must be higher than any term that a replica of the group has used
     * @param commands the commands to append atomically with the new configuration. They are applied before any later
     *     proposal
     * @throws GroupQuarantinedException if the replica is quarantined and has nothing usable
     */
    public void takeOver(UUID groupId, RaftMember self, long term, List<ByteBuffer> commands) throws IOException {
        boolean done = state(groupId)
                .filter(state -> state.last().term() > term
                        || (state.last().term() == term && state.voters().equals(Set.of(self.nodeId()))))
                .isPresent();
        if (done) {
            return;
        }
        List<LogEntryProto> entries = new ArrayList<>();
        for (ByteBuffer command : commands) {
            entries.add(LogEntryProto.newBuilder()
                    .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                            .setClientId(ClientId.randomId().toByteString())
                            .setLogData(Bytes.share(command)))
                    .build());
        }
        entries.add(LogEntryProto.newBuilder()
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addPeers(PeerIds.peer(self).getRaftPeerProto()))
                .build());
        lifecycle.append(groupId, term, entries);
    }

    /** Closes a group and durably quarantines it, so that it is rebuilt. Does nothing if it is quarantined already. */
    public void quarantine(UUID groupId, String reason) throws IOException {
        lifecycle.quarantine(groupId, reason);
    }
}
