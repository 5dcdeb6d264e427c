package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.util.List;

/** Accepts every entry, stores nothing, and returns each command as its reply. Tests override what they need. */
public class PlainLogMachine implements LogBackedStateMachine {
    @Override
    public int maxDataBytes() {
        return 0;
    }

    @Override
    public boolean admits(long term, ByteBuffer command) {
        return true;
    }

    @Override
    public void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data) {}

    @Override
    public long flush(long index) {
        return index;
    }

    @Override
    public void force() {}

    @Override
    public List<ByteBuffer> read(ByteBuffer command) throws DamagedEntryException {
        return List.of();
    }

    @Override
    public void truncate(long index) {}

    @Override
    public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
        return command.duplicate();
    }
}
