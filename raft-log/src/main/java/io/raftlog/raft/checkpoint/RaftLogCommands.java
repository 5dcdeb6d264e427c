package io.raftlog.raft.checkpoint;

import io.raftlog.raft.ratis.Bytes;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.com.google.common.collect.AbstractIterator;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the commands in a Raft log, oldest first. The iteration ends early if the log is truncated
 * concurrently.
 *
 * <p>Confined to one thread.
 */
public final class RaftLogCommands extends AbstractIterator<ByteBuffer> {
    private final RaftLog log;
    private long nextIndex;

    RaftLogCommands(RaftLog log) {
        this(log, log.getStartIndex());
    }

    /** @param fromIndex the first entry to read */
    RaftLogCommands(RaftLog log, long fromIndex) {
        this.log = log;
        this.nextIndex = Math.max(fromIndex, RaftLog.LEAST_VALID_LOG_INDEX);
    }

    @Override
    protected @Nullable ByteBuffer computeNext() {
        for (LogEntryProto entry = entry(log, nextIndex++); entry != null; entry = entry(log, nextIndex++)) {
            if (entry.hasStateMachineLogEntry()) {
                return Bytes.buffer(entry.getStateMachineLogEntry().getLogData());
            }
        }
        return endOfData();
    }

    /** Returns an entry, or null if the log lacks it. */
    public static @Nullable LogEntryProto entry(RaftLog log, long index) {
        try {
            return log.get(index);
        } catch (RaftLogIOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
