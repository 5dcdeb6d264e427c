package io.raftlog.raft.checkpoint;

import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;

/** Decides which entries of a Raft log can be purged. */
final class PurgePlan {
    private PurgePlan() {}

    /**
     * Returns the index of the last command up to {@code index}, inclusive; {@code index} itself if the log has none. Only a
     * command has a {@linkplain io.raftlog.raft.transport.LogMatching fingerprint}, so a log should begin with one.
     *
     * @param start the index of the log's first entry
     */
    static long lastCommand(long start, long index, LongPredicate isCommand) {
        for (long candidate = index; candidate >= start; candidate--) {
            if (isCommand.test(candidate)) {
                return candidate;
            }
        }
        return index;
    }

    /**
     * Returns the first index to keep. The last entry is always kept, because elections compare its term and index.
     *
     * @param start the index of the log's first entry
     * @param end the index after its last entry
     * @param bytes the size of each entry, by index
     * @param checkpoint the last entry included in the durable checkpoint; later entries are never purged
     * @param neededFrom the first entry that a member may still need, either to receive it or for Raft's consistency check
     * @param lagBytes the size of the log above which needed entries are purged too
     */
    static long keepFrom(
            long start, long end, LongUnaryOperator bytes, long checkpoint, long neededFrom, long lagBytes) {
        long needed = end;
        for (long kept = 0; needed > Math.max(start, neededFrom); needed--) {
            kept += bytes.applyAsLong(needed - 1);
            if (kept > lagBytes) {
                break;
            }
        }
        return Math.max(start, Math.min(needed, Math.min(checkpoint + 1, end - 1)));
    }
}
