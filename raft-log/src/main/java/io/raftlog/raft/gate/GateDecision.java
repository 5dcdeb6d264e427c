package io.raftlog.raft.gate;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Open;
import io.raftlog.raft.gate.GateVerdict.Quarantine;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.raft.workaround.StoredMembers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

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
    }

    static GateVerdict decide(RaftLogScan scan, LogLowerBounds lowerBounds) {
        var decision = new GateDecision(scan, lowerBounds);
        Optional<String> reason = decision.quarantineReason();
        return reason.isPresent() ? new Quarantine(reason.get()) : decision.repair();
    }

    private Optional<String> quarantineReason() {
        return scan.unreadable()
                .or(() -> scan.blank()
                        ? lostEverything()
                        : missingFile()
                                .or(this::lostVotes)
                                .or(this::olderVote)
                                .or(this::lostBeginning)
                                .or(this::lostEntries)
                                .or(this::lostRecords)
                                .or(this::lostHistory)
                                .or(this::ambiguousDamage)
                                .or(this::unprovenEnd)
                                .or(this::unusableMembers));
    }

    private List<Claim> claims() {
        var claims = new ArrayList<Claim>();
        if (lowerBounds.mark() instanceof DurableMarkContent.At mark
                && !mark.entry().isNone()) {
            claims.add(new Claim("the durable mark", mark.entry()));
        }
        lowerBounds
                .cleanShutdown()
                .filter(last -> !last.isNone())
                .ifPresent(last -> claims.add(new Claim("the clean shutdown before this start", last)));
        return claims;
    }

    private Optional<String> lostEverything() {
        for (Claim claim : claims()) {
            return Optional.of("there is no Raft log in " + scan.directory() + ", but " + claim.by() + " records "
                    + claim.entry());
        }
        if (lowerBounds.mark() instanceof DurableMarkContent.At mark && (mark.sequence() > 0 || mark.vote() != 0)) {
            return Optional.of("there is no Raft log in " + scan.directory()
                    + ", but the durable mark shows that this replica has voted or held entries");
        }
        return base.isNone()
                ? lostHistory()
                : Optional.of("there is no Raft log in " + scan.directory() + ", but a checkpoint of " + base);
    }

    private Optional<String> missingFile() {
        if (scan.vote().isEmpty()) {
            return Optional.of(
                    scan.directory().resolve(VoteFile.FILE) + " is missing, so this replica has forgotten its votes");
        }
        return scan.saved().isEmpty()
                ? Optional.of(scan.directory().resolve(SavedLog.FILE) + " is missing")
                : Optional.empty();
    }

    private Optional<String> lostHistory() {
        return lowerBounds.history() == ReplicaHistory.HELD_ENTRIES
                        && scan.last().isNone()
                        && base.isNone()
                ? Optional.of("there is no entry in " + scan.directory()
                        + ", but the cluster's metadata shows that this replica has held entries")
                : Optional.empty();
    }

    /** A term is durable before any entry of it is appended, so an older vote means that the disk has lost writes. */
    private Optional<String> lostVotes() {
        long lastTerm = Math.max(scan.last().term(), base.term());
        return scan.vote()
                .filter(vote -> vote.term() < lastTerm)
                .map(vote -> scan.directory().resolve(VoteFile.FILE) + " has " + vote
                        + ", but there are entries of term " + lastTerm);
    }

    private Optional<String> olderVote() {
        return scan.vote()
                .filter(vote -> Long.compareUnsigned(vote.ordinal(), markOfLog().vote()) < 0)
                .map(vote -> scan.directory().resolve(VoteFile.FILE) + " has " + vote
                        + ", but the durable mark has a later vote");
    }

    /** The durable mark; an empty one unless it belongs to this Raft log. */
    private DurableMarkContent.At markOfLog() {
        return lowerBounds.mark() instanceof DurableMarkContent.At mark
                        && mark.logId() == scan.log().id()
                ? mark
                : new DurableMarkContent.At(EntryPosition.NONE);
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

    /** Checks that every append that is known to have been durable is intact with its data, whether committed or not. */
    private Optional<String> lostRecords() {
        long saved = scan.saved().orElseThrow().sequence();
        long marked = markOfLog().sequence();
        long intact = scan.recovered().intact();
        if (intact >= Math.max(saved, marked) || superseded()) {
            return Optional.empty();
        }
        String damage = scan.damage().orElse("no damage seen");
        return Optional.of(
                intact < saved
                        ? scan.directory().resolve(SavedLog.FILE) + " has a damaged entry that was durable (" + damage
                                + ")"
                        : "the Raft log in " + scan.directory() + " ends with journal record " + intact + " (" + damage
                                + "), but the durable mark has record " + marked);
    }

    /**
     * Whether the checkpoint came from a seed that supersedes the whole Raft log. This happens after a crash between
     * installing the seed and discarding the old log. A log that begins after the seed is the new one, even if it is empty.
     */
    private boolean superseded() {
        return lowerBounds.restored().seeded()
                && scan.log().startIndex() <= base.index()
                && scan.last().index() <= base.index();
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

    /**
     * Without a mark or a clean shutdown, nothing shows that the journal is complete. A group's only voter opens anyway, because
     * no other replica could have more.
     */
    private Optional<String> unprovenEnd() {
        boolean proven = lowerBounds.mark() instanceof DurableMarkContent.At
                || lowerBounds.cleanShutdown().isPresent()
                || superseded();

        return proven || scan.log().isOnlyVoter()
                ? Optional.empty()
                : Optional.of("the Raft log in " + scan.directory()
                        + " may have lost its last entries: its durable mark is missing or damaged");
    }

    /**
     * Checks the stored members. A leader that tells a replica to install a seed sends its configuration, even if that is
     * uncommitted. A later leader may append a different configuration at the same index. The stored members then
     * contradict the log until that entry is applied.
     */
    private Optional<String> unusableMembers() {
        List<LogEntryProto> entries = superseded() ? List.of() : scan.log().entries();
        return scan.log()
                .members()
                .flatMap(members -> StoredMembers.problemWith(members, entries))
                .map(problem -> scan.directory().resolve(SavedLog.FILE) + ": " + problem);
    }

    private boolean endsBeforeCheckpoint() {
        return scan.log().endIndex() <= base.index();
    }

    private GateVerdict repair() {
        if (endsBeforeCheckpoint() || superseded()) {
            // Nothing can be appended to such a log, and none of its entries are needed.
            return new Open(
                    scan.log().with(base.index() + 1, List.of()),
                    Optional.of(scan.last())
                            .filter(last -> !last.isNone())
                            .map(last -> "the Raft log ends with " + last + ", the checkpoint with " + base
                                    + ": its entries are deleted, and the log continues after the checkpoint"));
        }
        return new Open(
                scan.log(),
                scan.damage()
                        .map(damage ->
                                "truncated after " + scan.last() + ", where a crash left a torn write: " + damage));
    }
}
