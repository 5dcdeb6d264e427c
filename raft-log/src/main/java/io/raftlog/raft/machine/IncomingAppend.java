package io.raftlog.raft.machine;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.IncomingEntry;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.checkpoint.RaftLogCommands;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.ratis.Bytes;
import io.raftlog.raft.transport.InvalidMessageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.common.collect.AbstractIterator;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Validates a leader's AppendEntries request before it is passed to Ratis. An entry that the replica cannot write or
 * apply would halt the node, and again after each restart. So the request is refused instead, and the leader retries.
 *
 * <p>An instance is used for a single request.
 */
final class IncomingAppend {
    private final AppendEntriesRequestProto request;
    private final RaftServer.Division replica;
    private final RaftLog log;
    private final long appliedTerm;
    private final long appliedIndex;

    IncomingAppend(AppendEntriesRequestProto request, RaftServer.Division replica, TermIndex applied) {
        this.request = request;
        this.replica = replica;
        this.log = replica.getRaftLog();
        this.appliedTerm = applied.getTerm();
        // Right after a seed is installed, the applied index is stale, but the log's snapshot index is current.
        this.appliedIndex = Math.max(applied.getIndex(), log.getSnapshotIndex());
    }

    /** Throws {@link InvalidMessageException} if the replica could not write or apply an entry. */
    void validate(ReplicatedStateMachine machine) throws IOException {
        List<LogEntryProto> entries = request.getEntriesList();
        for (LogEntryProto entry : entries) {
            checkSize(entry, machine);
        }
        if (request.getPreviousLog().getTerm() == 0
                && !mayLackPrevious(entries.get(0).getIndex())) {
            throw invalid(entries.get(0), "the request names no previous entry");
        }
        if (!fitsLog()) {
            return; // Ratis rejects the request, and its reply tells the leader where to continue.
        }
        if (entries.get(0).getTerm() < appliedTerm) {
            throw invalid(entries.get(0), "an entry of term " + appliedTerm + " is applied already");
        }
        // Skip the entries that are already in the log: Ratis does not overwrite them, even if their content in the
        // request differs.
        int known = 0;
        while (known < entries.size()
                && isInLog(entries.get(known).getTerm(), entries.get(known).getIndex())) {
            known++;
        }
        if (known == entries.size()) {
            return;
        }
        LogEntryProto first = entries.get(known);
        try {
            machine.validateIncoming(commands(entries.subList(known, entries.size())), new Preceding(first.getIndex()));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (RuntimeException e) {
            throw invalid(first, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Whether a request that starts at this index may omit the previous entry. Ratis asserts that this happens only at
     * the start of the log or right after a snapshot.
     */
    private boolean mayLackPrevious(long index) {
        SnapshotInfo checkpoint = replica.getStateMachine().getLatestSnapshot();
        // Right after a seed is installed, the checkpoint is stale, but the log's snapshot index is current.
        long snapshotIndex = Math.max(
                log.getSnapshotIndex(), checkpoint == null ? RaftLog.INVALID_LOG_INDEX : checkpoint.getIndex());
        return index == RaftLog.LEAST_VALID_LOG_INDEX || index == snapshotIndex + 1;
    }

    /** Whether the request passes Raft's own checks of the term and the previous entry (Raft §5.3). */
    private boolean fitsLog() {
        long first = request.getEntries(0).getIndex();
        TermIndexProto previous = request.getPreviousLog();
        return request.getLeaderTerm() >= replica.getInfo().getCurrentTerm()
                && first > log.getLastCommittedIndex()
                && (first == appliedIndex + 1
                        || (request.hasPreviousLog() && isInLog(previous.getTerm(), previous.getIndex())));
    }

    /**
     * Whether the log has this entry. Cheaper than {@link RaftLog#contains}, which needs a {@code TermIndex} that Ratis
     * interns in a global cache.
     */
    private boolean isInLog(long term, long index) {
        TermIndex stored = log.getTermIndex(index);
        return stored != null && stored.getTerm() == term;
    }

    /**
     * Checks that the entry without its data fits into a record of the journal.
     */
    private void checkSize(LogEntryProto entry, ReplicatedStateMachine machine) throws IOException {
        int command = entry.getStateMachineLogEntry().getLogData().size();
        int data = dataOf(entry).size();
        if (command > machine.maxCommandBytes()
                || data > (machine instanceof LogBackedStateMachine logBacked ? logBacked.maxDataBytes() : 0)
                || entry.getSerializedSize() - data > machine.maxCommandBytes() + Journal.ENTRY_OVERHEAD_BYTES / 2) {
            throw invalid(entry, "an entry of " + entry.getSerializedSize() + " bytes is too large");
        }
    }

    private static List<IncomingEntry> commands(List<LogEntryProto> entries) {
        List<IncomingEntry> commands = new ArrayList<>(entries.size());
        for (LogEntryProto entry : entries) {
            if (entry.hasStateMachineLogEntry()) {
                commands.add(new IncomingEntry(
                        new EntryPosition(entry.getTerm(), entry.getIndex()),
                        Bytes.buffer(entry.getStateMachineLogEntry().getLogData()),
                        Bytes.buffer(dataOf(entry))));
            }
        }
        return commands;
    }

    static ByteString dataOf(LogEntryProto entry) {
        return entry.getStateMachineLogEntry().getStateMachineEntry().getStateMachineData();
    }

    private InvalidMessageException invalid(LogEntryProto from, String problem) {
        return new InvalidMessageException("the entries from index " + from.getIndex() + " of group "
                + replica.getMemberId().getGroupId().getUuid() + " cannot be applied: " + problem);
    }

    /**
     * Iterates over the unapplied commands below an index, newest first. They are read lazily, because validation
     * usually needs only one.
     */
    private final class Preceding extends AbstractIterator<ByteBuffer> {
        private long index;

        Preceding(long index) {
            this.index = index;
        }

        @Override
        protected @Nullable ByteBuffer computeNext() {
            while (--index > appliedIndex) {
                // An entry is missing only if it was applied and purged meanwhile.
                LogEntryProto entry = RaftLogCommands.entry(log, index);
                if (entry != null && entry.hasStateMachineLogEntry()) {
                    return Bytes.buffer(entry.getStateMachineLogEntry().getLogData());
                }
            }
            return endOfData();
        }
    }
}
