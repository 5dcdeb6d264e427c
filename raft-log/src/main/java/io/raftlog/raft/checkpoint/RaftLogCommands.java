package io.raftlog.raft.checkpoint;

import io.raftlog.raft.ratis.Bytes;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the commands in a Raft log, oldest first. The iteration ends early if the log is truncated
 * concurrently.
 *
 * <p>Confined to one thread.
 */
final class RaftLogCommands implements Iterator<ByteBuffer> {
    private final RaftLog log;
    private long nextIndex;
    private @Nullable ByteBuffer next;

    RaftLogCommands(RaftLog log) {
        this(log, log.getStartIndex());
    }

    /** @param fromIndex the first entry to read */
    RaftLogCommands(RaftLog log, long fromIndex) {
        this.log = log;
        this.nextIndex = Math.max(fromIndex, RaftLog.LEAST_VALID_LOG_INDEX);
    }

    @Override
    public boolean hasNext() {
        while (next == null) {
            LogEntryProto entry = entry(log, nextIndex);
            if (entry == null) {
                return false;
            }
            nextIndex++;
            if (entry.hasStateMachineLogEntry()) {
                next = Bytes.buffer(entry.getStateMachineLogEntry().getLogData());
            }
        }
        return true;
    }

    static @Nullable LogEntryProto entry(RaftLog log, long index) {
        try {
            return log.get(index);
        } catch (RaftLogIOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public ByteBuffer next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        ByteBuffer command = next;
        next = null;
        if (command == null) {
            throw new NoSuchElementException();
        }
        return command;
    }
}
