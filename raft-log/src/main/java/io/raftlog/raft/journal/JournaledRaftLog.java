package io.raftlog.raft.journal;

import io.raftlog.raft.workaround.LogOwner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.metrics.RaftLogMetrics;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' {@code RaftLog} on a {@link ReplicaLog}. It answers like Ratis' own log, except that a purge is exact, and that
 * a repeated append is acknowledged only once the first one is durable.
 *
 * <p>Thread-safe. Closing it only refuses further calls; the {@code ReplicaLog} is closed by its owner.
 */
public final class JournaledRaftLog extends RaftLogBase {
    /** The state machine of the replica that the log belongs to. It also keeps the vote. */
    public interface Replica extends StateMachine {

        Vote vote();

        /** See {@link VoteFile#save}. */
        void saveVote(Vote vote);

        /** Called under the log's lock, after it has got an entry. */
        void appended();

        /** Halts the node, because the log could not be written, unless the group is being closed. */
        void logFailed(Exception cause);
    }

    private final ReplicaLog log;
    private final Replica replica;
    private final LogOwner owner;

    /** @param snapshotIndex the last index that the state machine's checkpoint includes */
    public JournaledRaftLog(
            RaftGroupMemberId member,
            RaftProperties properties,
            LongSupplier snapshotIndex,
            ReplicaLog log,
            Replica replica,
            LogOwner owner) {
        super(member, snapshotIndex, properties);
        this.log = log;
        this.replica = replica;
        this.owner = owner;
    }

    @Override
    protected void openImpl(long snapshotIndex, Consumer<LogEntryProto> consumer) throws IOException {
        if (log.startIndex() > snapshotIndex + 1 || log.endIndex() <= snapshotIndex) {
            throw new IOException(getName() + " has the entries from " + log.startIndex() + " up to " + log.endIndex()
                    + ", which do not continue the checkpoint of entry " + snapshotIndex);
        }
        log.members().ifPresent(consumer);
        log.entries(log.startIndex(), log.endIndex()).forEach(consumer);
        log.onFlush(sequence -> owner.flushed());
    }

    @Override
    public @Nullable LogEntryProto get(long index) {
        checkLogState();
        return log.get(index);
    }

    @Override
    public @Nullable TermIndex getTermIndex(long index) {
        return TermIndex.valueOf(get(index));
    }

    @Override
    public @Nullable TermIndex getLastEntryTermIndex() {
        checkLogState();
        return TermIndex.valueOf(log.last());
    }

    @Override
    public EntryWithData getEntryWithData(long index) throws RaftLogIOException {
        LogEntryProto entry = get(index);
        if (entry == null) {
            throw new RaftLogIOException("Log entry not found: index = " + index);
        }
        return newEntryWithData(
                entry,
                LogProtoUtils.isStateMachineDataEmpty(entry) ? replica.data().read(entry, null) : null);
    }

    @Override
    public LogEntryHeader[] getEntries(long from, long to) {
        checkLogState();
        return log.entries(from, to).stream().map(LogEntryHeader::valueOf).toArray(LogEntryHeader[]::new);
    }

    @Override
    public long getStartIndex() {
        synchronized (log) {
            return log.last() == null ? INVALID_LOG_INDEX : log.startIndex();
        }
    }

    @Override
    public long getNextIndex() {
        checkLogState();
        return log.endIndex();
    }

    @Override
    public long getFlushIndex() {
        return log.flushIndex();
    }

    @Override
    protected CompletableFuture<Long> appendEntryImpl(LogEntryProto entry, @Nullable TransactionContext context) {
        try (AutoCloseableLock locked = writeLock()) {
            checkLogState();
            validateLogEntry(entry);
            ByteString data =
                    entry.getStateMachineLogEntry().getStateMachineEntry().getStateMachineData();
            if (!data.isEmpty()) {
                // The state machine gets the data first, because appenders read it as soon as the log has the entry.
                replica.data().write(entry, context).join();
            }
            CompletableFuture<Long> flushed = log.append(LogProtoUtils.removeStateMachineData(entry), data);
            replica.appended();
            return flushed;
        }
    }

    /** Appends a leader's entries. Skips those that the log has, and truncates at the first conflict (Raft §5.3). */
    @Override
    protected List<CompletableFuture<Long>> appendImpl(List<LogEntryProto> entries) {
        var results = new ArrayList<CompletableFuture<Long>>();
        try (AutoCloseableLock locked = writeLock()) {
            for (LogEntryProto entry : entries) {
                LogEntryProto present = get(entry.getIndex());
                if (present != null && present.getTerm() == entry.getTerm()) {
                    results.add(log.flushed());
                    continue;
                }
                if (present != null) {
                    results.add(truncate(entry.getIndex()));
                    entries.stream()
                            .filter(later -> later.getIndex() >= entry.getIndex())
                            .forEach(owner::configure);
                }
                results.add(appendEntry(entry));
            }
            if (!entries.isEmpty()) {
                // Ratis has dropped all configurations from the first entry on, even if the request only repeats
                // entries.
                log.entries(entries.getLast().getIndex() + 1, log.endIndex()).forEach(owner::configure);
                keepMembersOfSeed(entries.getFirst().getIndex());
            }
        }
        return results;
    }

    /**
     * The members that came with a seed may have a later index than its last entry, so Ratis drops them too. It would return to members from
     * before the seed. They must stay until the log has a configuration.
     */
    private void keepMembersOfSeed(long droppedFrom) {
        LogEntryProto members = log.members().orElse(null);
        if (members != null
                && members.getIndex() >= droppedFrom
                && log.entries(log.startIndex(), log.endIndex()).stream()
                        .noneMatch(LogEntryProto::hasConfigurationEntry)) {
            owner.configure(members);
        }
    }

    @Override
    protected CompletableFuture<Long> truncateImpl(long index) {
        try (AutoCloseableLock locked = writeLock()) {
            if (get(index) != null) {
                log.entries(index, log.endIndex()).forEach(owner::truncated);
                log.truncate(index);
                replica.data().truncate(index).join();
            }
            return CompletableFuture.completedFuture(index);
        }
    }

    /** Blocks until the purge is durable. */
    @Override
    protected CompletableFuture<Long> purgeImpl(long index) {
        updateSnapshotIndexFromStateMachine();
        try {
            log.purge(index);
            return CompletableFuture.completedFuture(index);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Blocks until the change is durable, because the records of later entries do not fit the old log. */
    @Override
    public CompletableFuture<Long> onSnapshotInstalled(long index) {
        try (AutoCloseableLock locked = writeLock()) {
            log.restartAfter(index);
            updateSnapshotIndex(index);
            updatePurgeIndex(index);
            return CompletableFuture.completedFuture(index);
        } catch (IOException e) {
            replica.logFailed(e);
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void persistMetadata(RaftStorageMetadata vote) {
        replica.saveVote(new Vote(vote.getTerm(), vote.getVotedFor().toString()));
    }

    @Override
    public RaftStorageMetadata loadMetadata() {
        Vote vote = replica.vote();
        return RaftStorageMetadata.valueOf(vote.term(), RaftPeerId.valueOf(vote.votedFor()));
    }

    @Override
    public RaftLogMetrics getRaftLogMetrics() {
        return committed -> {};
    }

    @Override
    public void close() throws IOException {
        try (AutoCloseableLock locked = writeLock()) {
            super.close();
        }
    }
}
