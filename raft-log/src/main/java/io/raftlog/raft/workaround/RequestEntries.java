package io.raftlog.raft.workaround;

import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.raftlog.RaftLog.EntryWithData;
import org.apache.ratis.util.DataQueue;
import org.apache.ratis.util.SizeInBytes;

/**
 * The entries of one request to a follower: up to 2 MiB together, or a single larger one.
 *
 * <p>Ratis 3.3.0 has one limit for the largest entry and for all that is sent at a time. With room for the largest
 * record batch, a follower that lacks entries would get requests of 16 MiB, and the heartbeats of other groups would
 * wait behind each request.
 *
 * <p>Confined to the thread of its appender.
 */
public final class RequestEntries extends DataQueue<EntryWithData> {
    public static final int MAX_BYTES = 2 << 20;

    RequestEntries(Object appender) {
        // A larger entry counts as a full request, so it fits into an empty one.
        super(appender, SizeInBytes.valueOf(MAX_BYTES), 0, entry -> Math.min(MAX_BYTES, entry.getSerializedSize()));
    }

    /** To be called before the appender starts. */
    public static void replaceIn(LogAppenderBase appender) {
        try {
            RatisInternals.replace(
                    LogAppenderBase.class,
                    appender,
                    "buffer",
                    RequestEntries.class,
                    before -> new RequestEntries(appender));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported: its appenders have changed", e);
        }
    }
}
