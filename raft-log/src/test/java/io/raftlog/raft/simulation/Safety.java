package io.raftlog.raft.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Raft's safety properties (Raft, figure 3), and what raftlog promises on top of them. It remembers all that any replica has shown, so a
 * violation is found in the step that makes it, even if no client would ever see it.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class Safety {
    private record Voter(int nodeId, long term) {}

    private record Position(long term, long index) {}

    /** @param log what the leader had when it was first seen */
    private record Leader(Node node, ReplicaView log) {}

    /** @param term the term in which the entry was committed, or a later one */
    private record Committed(LogEntryProto entry, long term) {}

    private final Scheduler scheduler;
    private final IntFunction<Node> nodes;
    private final Map<Voter, Node> votes = new HashMap<>();
    private final NavigableMap<Long, Leader> leaders = new TreeMap<>();
    private final Map<Position, LogEntryProto> entries = new HashMap<>();
    private final Map<Position, Long> previousTerms = new HashMap<>();
    private final List<Committed> committed = new ArrayList<>();

    /** The state after each applied index. */
    private final NavigableMap<Long, DigestMachine.State> states = new TreeMap<>();

    /** The last command that any replica has applied. */
    private long lastCommandIndex = -1;

    Safety(Scheduler scheduler, IntFunction<Node> nodes) {
        this.scheduler = scheduler;
        this.nodes = nodes;
    }

    /** Checks a step of a replica. */
    @SuppressWarnings("ReferenceEquality") // A view shares the parts that have not changed.
    void changed(Node node, ReplicaView before, ReplicaView now) {
        scheduler.note(() -> "is " + now);
        if (now.entries() != before.entries()) {
            checkLogMatching(node, now);
            checkTruncation(node, before, now);
        }
        if (now.entries() != before.entries() || now.configuration() != before.configuration()) {
            checkMembers(node, now);
        }
        if (now.leads()) {
            leads(node, now.term());
        }
        for (long index = Math.max(before.commitIndex() + 1, now.startIndex()); index <= now.commitIndex(); index++) {
            commits(node, index, before, now);
        }
    }

    /** One vote a term. */
    void votes(Node voter, long term, Node candidate) {
        Node earlier = votes.putIfAbsent(new Voter(voter.id, term), candidate);
        require(
                earlier == null || earlier == candidate,
                () -> "one vote a term: " + voter + " votes for " + earlier + " and " + candidate + " in term " + term);
    }

    /** Election safety, and leader completeness for what is committed so far. */
    void leads(Node node, long term) {
        Leader known = leaders.get(term);
        if (known != null) {
            require(
                    known.node() == node,
                    () -> "election safety: " + known.node() + " and " + node + " lead term " + term);
            return;
        }
        ReplicaView log = node.view();
        leaders.put(term, new Leader(node, log));
        require(
                Members.of(log.configuration())
                        .haveQuorum(id -> id == node.id || votes.get(new Voter(id, term)) == node),
                () -> "election safety: " + node + " leads term " + term + " without the votes of a majority");
        committed.stream().filter(each -> each.term() < term).forEach(each -> checkCompleteness(term, each));
    }

    private void checkCompleteness(long term, Committed each) {
        Leader leader = Objects.requireNonNull(leaders.get(term));
        require(
                leader.log().covers(each.entry()),
                () -> "leader completeness: " + leader.node() + " leads term " + term + " without "
                        + nameOf(each.entry()) + ", which was committed in term " + each.term());
    }

    /** By induction, two logs with the same entry have the same entries before it. */
    private void checkLogMatching(Node node, ReplicaView log) {
        LogEntryProto previous = null;
        for (LogEntryProto entry : log.entries()) {
            if (!node.checked.add(entry)) {
                previous = entry;
                continue;
            }
            var position = new Position(entry.getTerm(), entry.getIndex());
            Long previousTerm = previous == null ? null : previousTerms.putIfAbsent(position, previous.getTerm());
            require(
                    entries.computeIfAbsent(position, first -> entry).equals(entry)
                            && (previous == null || previousTerm == null || previousTerm == previous.getTerm()),
                    () -> "log matching: the log of " + node + " differs from another one with " + nameOf(entry));
            previous = entry;
        }
    }

    /** Only a leader from before a commit may lack the entry, and a leader removes nothing. */
    private void checkTruncation(Node node, ReplicaView before, ReplicaView now) {
        for (LogEntryProto entry : before.entries()) {
            if (!now.covers(entry)) {
                scheduler.count(Coverage.TRUNCATED_ENTRY);
                Committed known = committedAt(entry.getIndex());
                require(
                        known == null || known.entry().getTerm() != entry.getTerm() || now.term() < known.term(),
                        () -> "a committed entry stays: " + node + " has lost " + nameOf(entry));
                require(
                        !now.leads() || !before.leads() || now.term() != before.term(),
                        () -> "a leader only appends: " + node + " has removed " + nameOf(entry));
            }
        }
    }

    /** A replica uses the last configuration of its log, unless a leader has sent it a later one with a snapshot request. */
    private void checkMembers(Node node, ReplicaView now) {
        LogEntryProto last = lastConfiguration(now);
        Members inUse = Members.of(now.configuration());
        long index = now.configuration().getLogEntryIndex();
        if (last == null
                // Of purged entries with the same members, only the first one need be stored.
                || (inUse.equals(Members.of(last)) && (index >= last.getIndex() || last.getIndex() < now.startIndex()))
                || node.offers.stream().anyMatch(offer -> supersedes(offer, last, inUse, index))) {
            return;
        }
        fail("the members are those of the log: " + node + " uses " + inUse + " of index " + index + ", but has "
                + nameOf(last));
    }

    private @Nullable LogEntryProto lastConfiguration(ReplicaView log) {
        for (long index = log.endIndex() - 1; index >= 0; index--) {
            LogEntryProto entry = index < log.startIndex()
                    ? Objects.requireNonNull(committedAt(index), "purged before its commit")
                            .entry()
                    : log.get(index);
            if (entry != null && entry.hasConfigurationEntry()) {
                return entry;
            }
        }
        return null;
    }

    private static boolean supersedes(InstallSnapshotRequestProto offer, LogEntryProto own, Members inUse, long index) {
        LogEntryProto sent = offer.getLastRaftConfigurationLogEntryProto();
        return Members.of(sent).equals(inUse)
                && sent.getIndex() == index
                && (offer.getLeaderTerm() > own.getTerm()
                        || (offer.getLeaderTerm() == own.getTerm() && sent.getIndex() >= own.getIndex()));
    }

    private void commits(Node node, long index, ReplicaView before, ReplicaView now) {
        LogEntryProto entry = now.get(index);
        Committed known = committedAt(index);
        if (entry == null || (known == null && (index > committed.size() || (!now.leads() && !before.leads())))) {
            fail("state machine safety: " + node + " commits index " + index + ", which no leader has committed");
        } else if (known != null) {
            require(
                    known.entry().getTerm() == entry.getTerm(),
                    () -> "state machine safety: " + node + " commits " + nameOf(entry) + " in place of "
                            + nameOf(known.entry()));
        } else {
            // The step that commits a joint configuration also appends the next one.
            require(
                    isForcedOnMajority(entry, before) || isForcedOnMajority(entry, now),
                    () -> "committed means forced on a majority: " + node + " commits " + nameOf(entry));
            var first = new Committed(entry, now.term());
            committed.add(first);
            leaders.tailMap(now.term(), false).keySet().forEach(term -> checkCompleteness(term, first));
        }
    }

    private boolean isForcedOnMajority(LogEntryProto entry, ReplicaView leader) {
        return Members.of(leader.configuration())
                .haveQuorum(id -> nodes.apply(id).hasForced(entry));
    }

    private @Nullable Committed committedAt(long index) {
        return index < committed.size() ? committed.get((int) index) : null;
    }

    /** A follower that acknowledges an entry has it on its disk, unless a later leader has replaced it meanwhile. */
    void acknowledges(Node follower, long leaderTerm, LogEntryProto entry) {
        ReplicaView log = follower.view();
        require(
                log.covers(entry) ? follower.hasForced(entry) : log.term() > leaderTerm,
                () -> "acknowledged means forced: " + follower + " acknowledges " + nameOf(entry));
    }

    /** State machine safety. */
    void applied(Node node, DigestMachine.State state, boolean isCommand) {
        require(
                states.computeIfAbsent(state.last().index(), first -> state).equals(state),
                () -> "state machine safety: " + node + " has another state after " + state.last());
        if (isCommand) {
            lastCommandIndex = Math.max(lastCommandIndex, state.last().index());
        }
    }

    /** A proposal that has succeeded is the committed entry that its reply names. */
    void succeeded(long command, long index) {
        Committed known = committedAt(index);
        require(
                known != null
                        && known.entry().hasStateMachineLogEntry()
                        && known.entry()
                                        .getStateMachineLogEntry()
                                        .getLogData()
                                        .asReadOnlyByteBuffer()
                                        .getLong()
                                == command,
                () -> "a successful proposal is committed: command " + command + " is not at index " + index);
    }

    /** The index that a read which begins now must see. */
    long lastCommandIndex() {
        return lastCommandIndex;
    }

    void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            fail(violation.get());
        }
    }

    /** Does not throw, because the code under test might catch that. */
    void fail(String violation) {
        scheduler.fail(new AssertionError(violation));
    }

    static String nameOf(LogEntryProto entry) {
        return entry.getIndex() + "@" + entry.getTerm() + (entry.hasConfigurationEntry() ? Members.of(entry) : "");
    }
}
