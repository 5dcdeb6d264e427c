package io.raftlog.log.remote;

import io.raftlog.partition.v1.RemoteManifest;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A manifest that was read from the bucket, and the rules that tell to which history it belongs. Terms cannot tell that, because a clone
 * counts them by itself. A segment's hash can: two logs that have the same batches there also have the same ones before.
 *
 * <p>Immutable and pure.
 */
record StoredManifest(String key, RemoteManifest content, RemoteSegments listed) {
    StoredManifest(String key, RemoteManifest content) {
        this(key, content, RemoteSegments.of(content.getSegments()));
    }

    List<String> predecessors() {
        return content.getLineage().getPredecessorsList();
    }

    /** Whether this manifest has replaced another. Those of 0.10.0 name no predecessors, so only their keys order them. */
    boolean supersedes(StoredManifest other) {
        return content.hasLineage()
                ? predecessors().contains(other.key)
                : !other.content.hasLineage() && key.compareTo(other.key) > 0;
    }

    /** Whether this manifest's writer has found the other one to be of another history. */
    boolean disputes(StoredManifest other) {
        return content.getLineage().getForeignList().contains(other.key);
    }

    /** Whether a list has had all of this manifest's segments, including a pending one. */
    boolean isListedBy(RemoteSegments other) {
        return listed.segments().isEmpty()
                ? isOwnedBy(other)
                : other.hasListed(listed.segments().getLast());
    }

    private boolean isOwnedBy(RemoteSegments other) {
        return listed.ownedEnds().entrySet().stream()
                .allMatch(end -> end.getValue() <= other.ownedEnds().getOrDefault(end.getKey(), 0L));
    }

    /** Whether the last segment may never have entered the partition's list, because the leader failed before its Raft entry. */
    boolean isPending() {
        return !listed.segments().isEmpty()
                && listed.endOffset() > content.getLineage().getCommittedEndOffset();
    }

    Optional<RemoteSegment> lastCommitted() {
        return listed.segments().reversed().stream().skip(isPending() ? 1 : 0).findFirst();
    }

    /**
     * Whether this manifest is an earlier state of a log, because that lists its last segment. Once the segment has left the list, only a
     * successor that names the manifest can tell, so the answer is false in doubt.
     *
     * @param mayBeOutdated whether the log has no manifest of its present state. A trim or a cut may then have removed the segment, so it
     *     suffices that the uploads of both end at the same offset
     */
    boolean isAncestorOf(RemoteHistory.Log log, boolean mayBeOutdated) {
        Optional<RemoteSegment> last = lastCommitted();
        Map<Integer, Long> owned = log.remote().ownedEnds();
        if (last.filter(segment -> contradicts(segment, log)).isPresent()) {
            return false;
        }
        if (!content.hasLineage()) {
            return isOwnedBy(log.remote());
        }
        boolean endsAlike = listed.ownedEnds().equals(owned)
                || (isPending()
                        && last.filter(segment ->
                                        segment.objectEndOffset() == owned.getOrDefault(segment.generation(), 0L))
                                .isPresent());
        return (mayBeOutdated && endsAlike)
                || (listed.endOffset() <= log.endOffset()
                        && last.map(log.remote()::hasListed).orElse(true));
    }

    /** Whether a log lists other objects for the end of a segment. Two that both reach back to the log start may replace each other. */
    private static boolean contradicts(RemoteSegment segment, RemoteHistory.Log log) {
        return log.remote()
                .segmentOf(segment.endOffset() - 1)
                .filter(own -> !own.name().equals(segment.name()))
                .filter(own -> own.baseOffset() == segment.baseOffset()
                        || own.endOffset() != segment.endOffset()
                        || Math.max(own.baseOffset(), segment.baseOffset()) > log.startOffset())
                .isPresent();
    }

    /**
     * Whether this manifest tells what precedes a log that has lost its start. A later leader epoch at an earlier offset belongs to a
     * history that an earlier recovery has begun without that log.
     */
    boolean precedes(long lostStart, int firstEpoch) {
        return content.getLogStartOffset() >= lostStart
                || listed.segmentOf(lostStart - 1)
                        .filter(last -> last.firstEpoch() <= firstEpoch)
                        .isPresent();
    }
}
