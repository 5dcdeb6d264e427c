package io.raftlog.raft.workaround;

import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Rolls the open segment of a group's Raft log, as Ratis does when the file is full or the term changes.
 *
 * <p>Defect: Ratis purges only closed files, and rolls a file by the size of its entries alone. A file of small entries
 * can therefore stay open while it refers to gigabytes of data. Ratis 3.3.0 · Upstream: none found · Test:
 * {@code PurgedRaftLogTest}
 */
public final class LogFileEnd {
    private LogFileEnd() {}

    /**
     * Makes the next entry start a new file, unless the open file is empty. Call this under the Raft log's write lock.
     */
    public static void beforeNextEntry(RaftLog log) {
        try {
            Object cache = RatisInternals.get(log, "cache");
            Object open = RatisInternals.call(cache, "getOpenSegment");
            if (open != null && !Integer.valueOf(0).equals(RatisInternals.call(open, "numOfEntries"))) {
                RatisInternals.call(cache, "rollOpenSegment", true);
                RatisInternals.call(RatisInternals.get(log, "fileLogWorker"), "rollLogSegment", open);
                RatisInternals.call(RatisInternals.get(log, "cacheEviction"), "signal");
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported: its log segments have changed", e);
        }
    }
}
