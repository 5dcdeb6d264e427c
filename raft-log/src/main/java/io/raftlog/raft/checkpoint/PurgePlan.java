package io.raftlog.raft.checkpoint;

import java.util.List;
import java.util.OptionalLong;

/** Decides which closed files of a Raft log can be purged. */
final class PurgePlan {
    /**
     * A closed file.
     *
     * @param last the index of the file's last entry
     */
    record Segment(long first, long last, long bytes) {}

    /**
     * The maximum number of files retained for lagging members. The byte limit alone is not enough, because files can
     * be tiny: each advance of the log start offset starts a new file.
     */
    static final int MAX_LAG_FILES = 1_024;

    private PurgePlan() {}

    /**
     * @param closed the closed files, oldest first
     * @param checkpoint the last entry included in the durable checkpoint; later entries are never purged
     * @param neededFrom the first entry that may still be needed, either to send it to a member or for Raft's
     *     consistency check. Entries from this index on are retained up to a total size of {@code lagBytes}, in at most
     *     {@link #MAX_LAG_FILES} files
     * @param lagBytes the maximum number of bytes retained for lagging members
     * @return last entry to purge, inclusive; empty if there is none
     */
    static OptionalLong upTo(List<Segment> closed, long checkpoint, long neededFrom, long lagBytes) {
        long kept = closed.stream().mapToLong(Segment::bytes).sum();
        int files = closed.size();
        OptionalLong upTo = OptionalLong.empty();
        for (Segment segment : closed) {
            boolean needed = segment.last() >= neededFrom && kept <= lagBytes && files <= MAX_LAG_FILES;
            if (segment.last() > checkpoint || needed) {
                break;
            }
            upTo = OptionalLong.of(segment.last());
            kept -= segment.bytes();
            files--;
        }
        return upTo;
    }
}
