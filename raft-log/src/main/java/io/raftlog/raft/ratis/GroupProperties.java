package io.raftlog.raft.ratis;

import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.workaround.ListenerTimers;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Ratis properties with per-group overrides, which Ratis itself does not support. Two settings are overridden.
 *
 * <p>The election timeout of a listener (a non-voting replica) is set to weeks; see {@link ListenerTimers}.
 *
 * <p>Ratis 3.3.0 allocates a direct write buffer for each group's Raft log, and requires the buffer to hold the largest
 * entry with its data. That would be 2 MiB for each partition, most of the memory of a node with a hundred partitions.
 * But a partition's data never passes through the buffer, so this class sizes the buffer for the group's largest
 * command. Only the code that allocates the buffer sees this size as the entry limit; all other code gets the real
 * limit.
 *
 * <p>Thread-safe.
 */
public final class GroupProperties extends RaftProperties {
    /**
     * The election timeout of a Ratis listener (a non-voting member). It is close to the longest sleep that Ratis
     * supports.
     */
    private static final TimeDuration LISTENER_TIMEOUT = TimeDuration.valueOf(20, TimeUnit.DAYS);

    private static final Set<String> FIRST_TIMEOUTS = Set.of(
            RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY,
            RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY);

    /** The per-entry framing in a log file: a 4-byte length and a 4-byte CRC. */
    private static final int FRAME_BYTES = 8;
    /** An upper bound for the bytes that Ratis adds to a command: term, index and request metadata. */
    public static final int ENTRY_OVERHEAD_BYTES = 4 << 10;

    /** Size of the largest command of the group that the current thread is opening. */
    private static final ThreadLocal<Integer> MAX_COMMAND = new ThreadLocal<>();
    /**
     * The size of the write buffer that the current thread is allocating. The next size property that Ratis reads is
     * the maximum size of an entry. Ratis requires such an entry to fit into the buffer, so that read returns a limit
     * derived from this size.
     */
    private static final ThreadLocal<SizeInBytes> BUFFER_SIZE = new ThreadLocal<>();

    /**
     * Sets the command limit of the group that the current thread is opening. Call this while the state machine is
     * initialized: Ratis opens the group's Raft log right afterwards, on the same thread.
     */
    public static void opening(int maxCommandBytes) {
        MAX_COMMAND.set(maxCommandBytes);
    }

    /**
     * Overrides the election timeout of listeners (non-voting members). This works because an election timer rereads
     * its timeout before each sleep. Only the first-election timeout is overridden, because a listener's timer reads no
     * other.
     */
    @Override
    public TimeDuration getTimeDuration(String name, TimeDuration defaultValue, TimeUnit defaultUnit) {
        return FIRST_TIMEOUTS.contains(name) && ListenerTimers.isListenerTimer()
                ? LISTENER_TIMEOUT
                : super.getTimeDuration(name, defaultValue, defaultUnit);
    }

    @Override
    public SizeInBytes getSizeInBytes(String name, SizeInBytes defaultValue) {
        if (name.equals(RaftServerConfigKeys.Log.WRITE_BUFFER_SIZE_KEY)) {
            Integer maxCommand = MAX_COMMAND.get();
            MAX_COMMAND.remove();
            SizeInBytes buffer = SizeInBytes.valueOf(
                    (maxCommand == null ? RaftGroupHandle.MAX_COMMAND_BYTES : maxCommand) + ENTRY_OVERHEAD_BYTES);
            BUFFER_SIZE.set(buffer);
            return buffer;
        }
        SizeInBytes allocated = BUFFER_SIZE.get();
        BUFFER_SIZE.remove();
        return allocated != null && name.equals(RaftServerConfigKeys.Log.Appender.BUFFER_BYTE_LIMIT_KEY)
                ? SizeInBytes.valueOf(allocated.getSize() - FRAME_BYTES)
                : super.getSizeInBytes(name, defaultValue);
    }
}
