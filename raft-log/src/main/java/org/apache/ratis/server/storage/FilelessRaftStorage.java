package org.apache.ratis.server.storage;

import java.io.File;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.util.SizeInBytes;

/**
 * A storage that only names a group's directory, and writes and locks nothing in it. See {@code io.raftlog.raft.workaround.RatisFiles}.
 *
 * <p>Thread-safe.
 */
public final class FilelessRaftStorage extends RaftStorageImpl {
    public FilelessRaftStorage(File directory) {
        super(directory, SizeInBytes.ZERO, StartupOption.RECOVER, CorruptionPolicy.getDefault());
    }

    @Override
    public void writeRaftConfiguration(LogEntryProto configuration) {}
}
