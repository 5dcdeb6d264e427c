package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Open;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.workaround.StoredMembers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a replica may be opened. The durable mark, the clean-shutdown file and the cluster's metadata show
 * which entries the replica once held. Its Raft log and checkpoint must still contain all of those entries.
 *
 * <p>Immutable. Does no I/O.
 */
final class GateDecision {
    private final RaftLogScan scan;
    private final LogLowerBounds lowerBounds;
    /** The last entry included in the checkpoint. */
    private final EntryPosition base;

    private final VoteRepair votes;

    /**
     * An entry that the log must have.
     *
     * @param by what requires the entry, as named in messages: the durable mark or the clean shutdown
     */
    private record Claim(String by, EntryPosition entry) {}

    private GateDecision(RaftLogScan scan, LogLowerBounds lowerBounds) {
        this.scan = scan;
        this.lowerBounds = lowerBounds;
        this.base = lowerBounds.restored().last();
        this.votes = VoteRepair.of(scan, lowerBounds.votes(), lastTerm());
    }

    static GateVerdict decide(RaftLogScan scan, LogLowerBounds lowerBounds) {
        var decision = new GateDecision(scan, lowerBounds);
        Optional<String> reason = decision.quarantineReason();
        return reason.isPresent() ? new Quarantine(reason.get()) : decision.repair();
    }

    private Optional<String> quarantineReason() {
        return scan.blank()
                ? lostEverything().or(votes::problem)
                : unreadableLog()
                        .or(votes::problem)
                        .or(this::lostVotes)
                        .or(this::lostBeginning)
                        .or(this::lostEntries)
                        .or(this::lostRecords)
                        .or(this::lostHistory)
                        .or(this::ambiguousDamage)
                        .or(this::changedVotes)
                        .or(this::conflictingMembers);
    }

    /** Returns the term of the replica's last entry, which is a lower bound for its current term. */
    private long lastTerm() {
        return Math.max(scan.last().term(), base.term());
    }

    private List<Claim> claims() {
        var claims = new ArrayList<Claim>();
        if (lowerBounds.mark() instanceof DurableMarkContent.At mark
                && !mark.entry().isNone()) {
            claims.add(new Claim("the durable mark", mark.entry()));
        }
        lowerBounds
                .cleanShutdown()
                .map(CleanShutdown.GroupState::last)
                .filter(last -> !last.isNone())
                .ifPresent(last -> claims.add(new Claim("the clean shutdown before this start", last)));
        return claims;
    }

    private Optional<String> lostEverything() {
        for (Claim claim : claims()) {
            return Optional.of("there is no Raft log in " + scan.directory() + ", but " + claim.by() + " records "
                    + claim.entry());
        }
        return base.isNone()
                ? lostHistory()
                : Optional.of("there is no Raft log in " + scan.directory() + ", but a checkpoint of " + base);
    }

    private Optional<String> unreadableLog() {
        return scan.saved().isPresent()
                ? Optional.empty()
                : scan.damage().or(() -> Optional.of(scan.directory().resolve(SavedLog.FILE) + " is missing"));
    }

    private Optional<String> lostHistory() {
        return lowerBounds.history() == ReplicaHistory.HELD_ENTRIES
                        && scan.last().isNone()
                        && base.isNone()
                ? Optional.of("there is no entry in " + scan.directory()
                        + ", but the cluster's metadata shows that this replica has held entries")
                : Optional.empty();
    }

    private Optional<String> lostVotes() {
        if (votes.vote().isPresent()) {
            return Optional.empty();
        }
        if (scan.votes().absent()) {
            return Optional.of(
                    "raft-meta is missing in " + scan.current() + ", so this replica has forgotten its votes");
        }
        return scan.votes().term() < lastTerm()
                ? Optional.of("raft-meta in " + scan.current() + " has term "
                        + scan.votes().term() + ", but there are entries of term " + lastTerm())
                : Optional.empty();
    }

    private Optional<String> lostBeginning() {
        return scan.log().startIndex() <= base.index() + 1
                ? Optional.empty()
                : Optional.of("the Raft log in " + scan.directory() + " begins with entry "
                        + scan.log().startIndex() + ", and "
                        + (base.isNone() ? "there is no checkpoint" : "the checkpoint ends with " + base));
    }

    /** Checks that the log still contains every entry that is known to have been durable. */
    private Optional<String> lostEntries() {
        EntryPosition end = scan.last().index() >= base.index() ? scan.last() : base;
        for (Claim claim : claims()) {
            if (claim.entry().index() > end.index()) {
                return Optional.of("the Raft log in " + scan.directory() + " ends with " + end + " ("
                        + scan.damage().orElse("no damage seen") + "), but " + claim.by()
                        + " records " + claim.entry());
            }
            if (scan.log().contradicts(claim.entry())) {
                return Optional.of("the Raft log in " + scan.directory() + " has an entry that conflicts with "
                        + claim.entry() + ", which " + claim.by() + " records");
            }
        }
        return !superseded() && scan.log().contradicts(base)
                ? Optional.of("the Raft log in " + scan.directory() + " has an entry that conflicts with " + base
                        + ", with which the checkpoint ends")
                : Optional.empty();
    }

    /** Checks that the journal had every record that is known to have been forced, whether committed or not. */
    private Optional<String> lostRecords() {
        return lowerBounds.mark() instanceof DurableMarkContent.At mark
                        && mark.logId() == scan.log().id()
                        && mark.sequence() > scan.replayed()
                        && !superseded()
                ? Optional.of("the Raft log in " + scan.directory() + " ends with journal record " + scan.replayed()
                        + " (" + scan.damage().orElse("no damage seen") + "), but the durable mark has record "
                        + mark.sequence())
                : Optional.empty();
    }

    /**
     * Whether the checkpoint came from a seed that supersedes the whole Raft log. This happens after a crash between
     * installing the seed and discarding the old log.
     */
    private boolean superseded() {
        return lowerBounds.restored().seeded() && scan.last().index() <= base.index();
    }

    /**
     * Returns a reason if damage to the Raft log could mean data loss, and otherwise empty. The durable mark names an
     * entry that is known to be synced. Damage after that entry is a harmless torn write. Without a readable mark, a
     * torn write cannot be told from data loss.
     */
    private Optional<String> ambiguousDamage() {
        if (scan.damage().isEmpty() || superseded()) {
            return Optional.empty();
        }
        String damage = scan.damage().get();
        if (endsBeforeCheckpoint()) {
            return Optional.of(
                    "in " + scan.directory() + ", " + damage + "; the damage lies before the end of the checkpoint");
        }
        if (lowerBounds.mark() instanceof DurableMarkContent.Unreadable unreadable) {
            return Optional.of(damage + "; the durable mark cannot distinguish a torn tail from lost entries: "
                    + unreadable.why());
        }
        return lowerBounds.mark() instanceof DurableMarkContent.Absent
                ? Optional.of("in " + scan.directory() + ", " + damage
                        + "; there is no durable mark to distinguish a torn tail from lost entries")
                : Optional.empty();
    }

    private Optional<String> changedVotes() {
        return lowerBounds
                .cleanShutdown()
                .filter(state -> !votes.restoresFile()
                        && state.votesCrc() != scan.votes().crc())
                .map(state -> "raft-meta or raft-meta.conf in " + scan.current() + " has changed since the node was"
                        + " stopped");
    }

    /**
     * Checks whether the membership file contradicts the log. When a leader tells a replica to install a seed, Ratis
     * writes the leader's configuration to that file, even if it is uncommitted. A later leader may append a different
     * configuration at the same index. The file then contradicts the log until that entry is applied.
     */
    private Optional<String> conflictingMembers() {
        return scan.votes()
                .members()
                .filter(members -> !superseded())
                .flatMap(members -> StoredMembers.conflict(members, scan.log().entries()))
                .map(conflict -> "raft-meta.conf in " + scan.current() + " " + conflict);
    }

    private boolean endsBeforeCheckpoint() {
        return scan.log().endIndex() <= base.index();
    }

    private GateVerdict repair() {
        var repairs = new ArrayList<>(votes.what());
        SavedLog log = scan.log();
        if (endsBeforeCheckpoint() || superseded()) {
            // Nothing can be appended to such a log, and none of its entries are needed.
            log = log.with(base.index() + 1, List.of());
            if (!scan.last().isNone()) {
                repairs.add("the Raft log ends with " + scan.last() + ", the checkpoint with " + base
                        + ": its entries are deleted, and the log continues after the checkpoint");
            }
        } else {
            scan.damage()
                    .ifPresent(damage -> repairs.add(
                            "truncated after " + scan.last() + ", where a crash left a torn write: " + damage));
        }
        var steps = new ArrayList<RepairStep>();
        if (!scan.saved().equals(Optional.of(log))) {
            steps.add(new RepairStep.Save(scan.directory(), log));
        }
        steps.addAll(votes.steps());
        return new Open(steps, repairs);
    }
}
