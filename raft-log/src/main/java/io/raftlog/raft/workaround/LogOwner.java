package io.raftlog.raft.workaround;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.JavaUtils;

/**
 * The calls that a Raft log makes on the Ratis replica that owns it.
 *
 * <p>Defect: {@code RaftLog} is a public interface, but no setting selects an implementation, and these calls are
 * private. Ratis 3.3.1 · Upstream: none found · Tests: {@code RaftHostTest}, {@code HostilePeersTest}, {@code RepeatedAppendTest}
 */
public interface LogOwner {
    /** Called after the flush index has advanced, so that a leader can commit. */
    void flushed();

    /** Called for each entry that is truncated, so that the replica forgets its configuration or proposal. */
    void truncated(LogEntryProto entry);

    /**
     * Makes the replica use an entry's configuration, if it has one. Ratis does so itself before it passes a leader's entries
     * to the log, but {@link #truncated} then removes those configurations too. It also drops those of all later entries, which the log may keep.
     */
    void configure(LogEntryProto entry);

    /**
     * Gives a replica another Raft log. Call this while its state machine is initialized: Ratis creates and opens the log
     * when it is first needed.
     *
     * @param steps runs the steps of the replica
     */
    static void replaceLog(RaftServer.Division replica, Executor steps, Function<LogOwner, RaftLog> factory) {
        var server = (RaftServerImpl) replica;
        var owner = new LogOwner() {
            @Override
            public void flushed() {
                // A replica that is elected after this check flushes its first entry later.
                if (replica.getInfo().isLeader()) {
                    steps.execute(server::submitUpdateCommitEvent);
                }
            }

            @Override
            public void truncated(LogEntryProto entry) {
                server.notifyTruncatedLogEntry(entry);
            }

            @Override
            public void configure(LogEntryProto entry) {
                server.getState().setRaftConf(entry);
            }
        };
        server.getState().log = JavaUtils.memoize(() -> {
            RaftLog log = factory.apply(owner);
            try {
                log.open(log.getSnapshotIndex(), owner::configure);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return log;
        });
    }
}
