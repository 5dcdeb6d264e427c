package io.raftlog.raft.workaround;

import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.raftlog.RaftLog.EntryWithData;
import org.apache.ratis.util.DataQueue;
import org.apache.ratis.util.SizeInBytes;

/**
 * Buffers the entries of one AppendEntries request: up to 1,024 entries of 2 MiB in total, or a single larger entry.
 *
 * <p>Ratis 3.3.0 uses the same limit for the size of an entry and of a request. That limit must admit the largest
 * record batch, so without this class a lagging follower would get requests of 16 MiB. The heartbeats of other groups
 * would wait behind each request.
 *
 * <p>Used by one step of its appender at a time.
 */
public final class RequestEntries extends DataQueue<EntryWithData> {
    public static final int MAX_BYTES = 2 << 20;

    /** The maximum number of entries per request. It keeps a request within the follower's limit on protobuf fields. */
    public static final int MAX_ENTRIES = 1_024;

    RequestEntries(Object appender) {
        // Count an entry as no larger than the request size limit, so that an oversized entry still fits into an empty
        // request.
        super(
                appender,
                SizeInBytes.valueOf(MAX_BYTES),
                MAX_ENTRIES,
                entry -> Math.min(MAX_BYTES, entry.getSerializedSize()));
    }

    /** Replaces the appender's buffer. Must be called before the appender starts. */
    public static void replaceIn(LogAppenderBase appender) {
        try {
            RatisInternals.set(LogAppenderBase.class, appender, "buffer", new RequestEntries(appender));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported: its appenders have changed", e);
        }
    }
}
