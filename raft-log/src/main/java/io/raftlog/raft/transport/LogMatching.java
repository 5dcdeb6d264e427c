package io.raftlog.raft.transport;

import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Checks a leader's append against two properties of Raft (figure 3): entries with the same index and term are equal, and a
 * leader has all committed entries. They fail only if replicas have forgotten entries or votes unnoticed. The follower may then
 * hold the last copy of acknowledged records, which Raft would overwrite.
 *
 * <p>A forgotten vote lets two leaders use the same term, so terms alone do not show that two logs match. Until a follower
 * has accepted an append, the leader therefore adds a fingerprint of the preceding command. It travels in the envelope's
 * {@code timeoutMs}, which Ratis uses only for clients. If the follower has asked to continue beyond the end of the leader's log, there
 * is no such command, and that field has the negated index of the entry that the leader lacks.
 */
public final class LogMatching {
    static final long UNKNOWN = 0;

    private LogMatching() {}

    /**
     * Returns the fingerprint for a leader's next request.
     *
     * @param previous the entry that the request names as the previous one, if any
     * @param nextIndex the index with which the follower continues
     */
    static long fingerprintFor(RaftLog log, @Nullable TermIndex previous, long nextIndex) throws IOException {
        if (previous != null) {
            return fingerprint(log, previous.getIndex());
        }
        return nextIndex > log.getNextIndex() ? -(nextIndex - 1) : UNKNOWN;
    }

    static AppendEntriesRequestProto withFingerprint(AppendEntriesRequestProto append, long fingerprint) {
        return fingerprint == UNKNOWN
                ? append
                : append.toBuilder()
                        .setServerRequest(append.getServerRequest().toBuilder().setTimeoutMs(fingerprint))
                        .build();
    }

    /** Whether the request says anything about the leader's log. A plain heartbeat does not. */
    static boolean namesEntry(AppendEntriesRequestProto append) {
        return append.getEntriesCount() > 0 || append.hasPreviousLog() || fingerprintOf(append) != UNKNOWN;
    }

    private static long fingerprintOf(AppendEntriesRequestProto append) {
        return append.getServerRequest().getTimeoutMs();
    }

    /**
     * Returns the entry at which the follower's log differs from the leader's; empty if the request shows no difference.
     *
     * @param committed an entry that the follower knows to be committed
     * @param currentTerm the follower's term, read after {@code committed}
     */
    public static Optional<EntryPosition> conflict(
            AppendEntriesRequestProto append, RaftLog log, EntryPosition committed, long currentTerm)
            throws IOException {
        // The uncommitted entries of a deposed leader may differ from committed ones.
        long through = append.getLeaderTerm() < currentTerm
                ? Math.min(committed.index(), append.getLeaderCommit())
                : committed.index();
        var previous = new EntryPosition(
                append.getPreviousLog().getTerm(), append.getPreviousLog().getIndex());
        if (committed.term() > append.getLeaderTerm() && committed.index() <= append.getLeaderCommit()) {
            // The leader has committed an entry of an earlier term at that index. This replica's reply would depose it.
            return Optional.of(previous);
        }
        long claimed = fingerprintOf(append);
        if (claimed < 0
                && committed.index() >= -claimed
                && append.getLeaderTerm() >= Math.max(currentTerm, committed.term())) {
            // The leader lacks a committed entry, and is not deposed.
            return Optional.of(committed);
        }
        if (claimed > 0 && termAt(log, previous.index()) == previous.term()) {
            long own = fingerprint(log, previous.index());
            if (own != UNKNOWN && own != claimed) {
                return Optional.of(previous);
            }
        }
        if (previous.term() > 0 && previous.index() <= through && hasOtherTerm(log, previous, committed)) {
            return Optional.of(previous);
        }
        for (LogEntryProto entry : append.getEntriesList()) {
            if (entry.getIndex() > through) {
                break;
            }
            var position = new EntryPosition(entry.getTerm(), entry.getIndex());
            LogEntryProto own = log.get(entry.getIndex());
            if (hasOtherTerm(log, position, committed) || (own != null && fingerprint(own) != fingerprint(entry))) {
                return Optional.of(position);
            }
        }
        return Optional.empty();
    }

    /** A purged entry's term is unknown, but is not above that of a later entry. */
    private static boolean hasOtherTerm(RaftLog log, EntryPosition entry, EntryPosition committed) throws IOException {
        long term = termAt(log, entry.index());
        return term == UNKNOWN ? entry.term() > committed.term() : term != entry.term();
    }

    private static long termAt(RaftLog log, long index) throws IOException {
        LogEntryProto entry = log.get(index);
        return entry == null ? UNKNOWN : entry.getTerm();
    }

    /** The fingerprint of the last command up to {@code index}, inclusive. Two histories have equal configuration entries. */
    private static long fingerprint(RaftLog log, long index) throws IOException {
        LogEntryProto entry = log.get(index);
        while (entry != null && !entry.hasStateMachineLogEntry()) {
            entry = log.get(entry.getIndex() - 1);
        }
        return entry == null ? UNKNOWN : fingerprint(entry);
    }

    private static long fingerprint(LogEntryProto entry) {
        var crc = new CRC32C();
        crc.update(entry.getStateMachineLogEntry().getClientId().asReadOnlyByteBuffer());
        crc.update(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
        return crc.getValue() + 1;
    }
}
