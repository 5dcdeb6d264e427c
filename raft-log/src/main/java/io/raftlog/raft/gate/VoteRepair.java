package io.raftlog.raft.gate;

import io.raftlog.raft.workaround.SavedVote;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteBackup;
import io.raftlog.raft.workaround.VoteBackupContent;
import io.raftlog.raft.workaround.VoteFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans how to restore Ratis' vote and membership files from their backup, if either file is corrupt or missing.
 *
 * <p>Restoring a vote is safe because every vote is backed up before it is sent. So if the log has a later term than
 * the backup, the replica has sent no vote in that term. It continues in that term without a vote. The replica may
 * forget a term that it only learned from another node, but Raft's safety depends on votes and entries alone. Restoring
 * the members is safe too. The backup has the configuration from Ratis' membership file, and Ratis reads any later
 * configurations from the Raft log.
 *
 * <p>Without a valid backup, even an undamaged vote file cannot be trusted. Ratis may write two different votes in a
 * term, so the file may not hold the vote that was sent. The replica then continues in the next term, in which it has
 * not voted.
 *
 * <p>A vote file with an older term than the backup is not repaired. A vote is durable in that file before it is backed
 * up, so an older file suggests that the disk was rolled back.
 *
 * <p>Immutable. Does no I/O.
 *
 * @param problem why the files cannot be repaired or trusted
 * @param vote the vote restored from the backup; empty if none is restored
 * @param restoresFile whether a damaged or missing file is restored. If so, it is no error that the files differ from
 *     their state at the last clean shutdown
 * @param steps the repairs
 * @param what descriptions of the repairs, for the node's log
 */
record VoteRepair(
        Optional<String> problem,
        Optional<Vote> vote,
        boolean restoresFile,
        List<RepairStep> steps,
        List<String> what) {
    VoteRepair {
        steps = List.copyOf(steps);
        what = List.copyOf(what);
    }

    /** @param lastTerm term of the last entry in the replica's Raft log or checkpoint */
    static VoteRepair of(RaftLogScan scan, VoteBackupContent backup, long lastTerm) {
        return backup instanceof VoteBackupContent.Unreadable unreadable
                ? withoutBackup(scan.votes().problem(), unreadable.why(), scan)
                : fromBackup((VoteBackupContent.Of) backup, scan, lastTerm);
    }

    private static VoteRepair none(Optional<String> problem) {
        return new VoteRepair(problem, Optional.empty(), false, List.of(), List.of());
    }

    /** @param why the reason why the backup is not valid */
    private static VoteRepair withoutBackup(Optional<String> lost, String why, RaftLogScan scan) {
        if (lost.isPresent() || scan.votes().absent()) {
            return none(lost.map(what -> what + "; it cannot be restored: " + why));
        }
        var next = new Vote(scan.votes().vote().term() + 1, "");
        return new VoteRepair(
                Optional.empty(),
                Optional.empty(),
                false,
                List.of(replaceVote(scan, next)),
                List.of(why + ", so the vote in raft-meta may not be the one that was sent; continues with " + next));
    }

    private static RepairStep replaceVote(RaftLogScan scan, Vote vote) {
        return new RepairStep.Replace(VoteFiles.vote(scan.current()), vote.raftMeta());
    }

    private static VoteRepair fromBackup(VoteBackupContent.Of backup, RaftLogScan scan, long lastTerm) {
        VoteFiles files = scan.votes();
        SavedVote saved = backup.saved();
        Optional<String> otherVote = otherVote(scan, saved.vote());
        if (otherVote.isPresent() && files.vote().term() < saved.vote().term()) {
            return none(otherVote);
        }
        Optional<String> lostVote = lostVote(scan, saved);
        Optional<String> lostMembers = lostMembers(scan, saved);
        Optional<String> doubt = saved.membersOmitted() && lostMembers.isPresent()
                ? Optional.of("there are too many members for the backup")
                : backup.doubt();
        if (doubt.isPresent()) {
            return withoutBackup(lostVote.or(() -> lostMembers), doubt.get(), scan);
        }
        var steps = new ArrayList<RepairStep>();
        var what = new ArrayList<String>();
        Optional<String> wrongVote = lostVote.or(() -> otherVote);
        Optional<Vote> vote =
                wrongVote.map(wrong -> saved.vote().term() >= lastTerm ? saved.vote() : new Vote(lastTerm, ""));
        vote.ifPresent(restored -> {
            steps.add(replaceVote(scan, restored));
            what.add(wrongVote.get() + "; restored from its backup: " + restored);
        });
        lostMembers.ifPresent(lost -> {
            Path file = VoteFiles.members(scan.current());
            steps.add(saved.members()
                    .<RepairStep>map(members -> new RepairStep.Replace(file, members))
                    .orElse(new RepairStep.Delete(file)));
            what.add(lost + "; "
                    + (saved.members().isPresent() ? "restored from its backup" : "the Raft log has the members"));
        });
        boolean lost = lostVote.isPresent() || lostMembers.isPresent();
        return new VoteRepair(Optional.empty(), vote, lost, steps, what);
    }

    private static Optional<String> lostVote(RaftLogScan scan, SavedVote saved) {
        boolean nothingToLose = scan.blank() && saved.equals(SavedVote.NOTHING);
        return scan.votes().absent() && !nothingToLose
                ? Optional.of("raft-meta is missing in " + scan.current())
                : scan.votes().voteProblem();
    }

    /**
     * Describes the conflict if the vote file contradicts the backup. This can happen without corruption, because Ratis
     * may write a second vote in a term. That vote is never sent; see {@link VoteBackup}.
     */
    private static Optional<String> otherVote(RaftLogScan scan, Vote saved) {
        VoteFiles files = scan.votes();
        return files.voteProblem().isEmpty() && !files.absent() && saved.isForgottenBy(files.vote())
                ? Optional.of(
                        "raft-meta in " + scan.current() + " has " + files.vote() + ", but its backup has " + saved)
                : Optional.empty();
    }

    private static Optional<String> lostMembers(RaftLogScan scan, SavedVote saved) {
        VoteFiles files = scan.votes();
        return files.membersProblem().isEmpty()
                        && files.members().isEmpty()
                        && saved.members().isPresent()
                ? Optional.of("raft-meta.conf is missing in " + scan.current())
                : files.membersProblem();
    }
}
