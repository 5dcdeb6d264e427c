package io.raftlog.broker.cluster;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.DigestMarker;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compares this node's metadata with that of the voters, by the digests in their heartbeats. Raft makes the logs equal, but
 * a defect or a damaged snapshot can still make the states differ. The state of a majority of the voters counts as right.
 * A node only judges itself, and never repairs itself: it reports, and holds back what would destroy data.
 *
 * <p>{@link #update} is confined to one thread. The other methods are thread-safe.
 */
public final class MetadataComparison {
    /** How often the leader asks for digests, unless no entry was applied meanwhile. */
    static final Duration INTERVAL = Duration.ofSeconds(30);

    /** How often a node asks for digests until its first comparison. A seed may have skipped its first request. */
    static final Duration RETRY_BACKOFF = Duration.ofSeconds(3);

    /**
     * What this node knows.
     *
     * @param voters of the metadata group; empty if unknown
     * @param digests the latest digest of each other voter that has reported one
     * @param reporting the other voters that run, and so can be expected to report
     * @param leaderId of the metadata group; 0 if unknown
     * @param appliedIndex the last entry that this node has applied
     */
    public record Observation(
            Set<Integer> voters,
            Map<Integer, MetadataDigest> digests,
            Set<Integer> reporting,
            int leaderId,
            long appliedIndex) {}

    /** @param outvoted whether a majority of the voters agrees on another state */
    private record Difference(long index, Set<Integer> others, List<DigestMarker.Part> parts, boolean outvoted) {}

    private final int nodeId;
    private volatile MetadataDigest own = MetadataDigest.getDefaultInstance();
    private volatile @Nullable Difference difference;
    private volatile boolean compared;
    private volatile boolean voter = true;
    private @Nullable Long requestedNanos;

    public MetadataComparison(int nodeId) {
        this.nodeId = nodeId;
    }

    /** This node's latest digest, for its heartbeats; the default instance before the first. */
    public MetadataDigest own() {
        return own;
    }

    /** Replaces this node's digest. The verdict stays until the voters' digests of the same entry have arrived. */
    public void setOwn(MetadataDigest digest) {
        own = digest;
    }

    /** Compares what has arrived. Returns whether this node should now propose a marker, at which all nodes take a digest. */
    public boolean update(Observation now, long nowNanos) {
        if (!now.voters().isEmpty()) {
            voter = now.voters().contains(nodeId);
            compare(now);
        }
        Duration interval = compared ? INTERVAL : RETRY_BACKOFF;
        boolean due = now.leaderId() != 0
                && (!compared || (now.leaderId() == nodeId && now.appliedIndex() > own.getIndex()))
                && (requestedNanos == null || nowNanos - requestedNanos >= interval.toNanos());
        if (due) {
            requestedNanos = nowNanos;
        }
        return due;
    }

    private void compare(Observation now) {
        MetadataDigest mine = own;
        if (mine.getId() == 0) {
            return;
        }
        SortedMap<Integer, MetadataDigest> votes = new TreeMap<>(now.digests());
        votes.put(nodeId, mine);
        votes.keySet().retainAll(now.voters());
        votes.values().removeIf(vote -> vote.getId() != mine.getId() || vote.getIndex() != mine.getIndex());
        Optional<MetadataDigest> majority = votes.values().stream()
                .filter(vote -> 2 * votes.values().stream().filter(vote::equals).count()
                        > now.voters().size())
                .findAny();
        if (majority.isEmpty() && !votes.keySet().containsAll(now.reporting())) {
            return;
        }
        majority.ifPresent(right -> votes.values().removeIf(vote -> !vote.equals(right)));
        votes.values().removeIf(vote -> DigestMarker.differences(mine, vote).isEmpty());
        if (votes.isEmpty() && majority.isEmpty() && difference != null) {
            return; // The nodes that differed have stopped reporting, which does not make this node right.
        }
        difference = votes.isEmpty()
                ? null
                : new Difference(
                        mine.getIndex(),
                        votes.keySet(),
                        DigestMarker.differences(mine, votes.values().iterator().next()),
                        majority.isPresent());
        compared = true;
    }

    /**
     * See {@link io.raftlog.metadata.LatestMetadata#isTrusted}. A voter has its metadata from its own disk, so after a start
     * it waits for the first comparison. An observer has it from a trusted voter.
     */
    public boolean isTrusted() {
        return (compared || !voter) && difference == null;
    }

    /** Whether some voters have other metadata than this node, and no majority has the same. */
    public boolean differs() {
        return difference != null;
    }

    /** Whether a majority of the voters has other metadata than this node. */
    public boolean isOutvoted() {
        Difference found = difference;
        return found != null && found.outvoted();
    }

    public List<StatusNotice> notices() {
        Difference found = difference;
        if (found == null) {
            return List.of();
        }
        String parts = found.parts().stream().map(DigestMarker.Part::label).collect(Collectors.joining(", "));
        // The remedy is in the message, because cluster health prints no hints.
        String remedy = found.outvoted()
                ? "stop node " + nodeId + ", move the directory metadata out of its data.dir, and start it with the"
                        + " version that they run: it then rebuilds the metadata, and keeps its partitions"
                : "no majority of the voters agrees, so first start or upgrade all of them";
        return List.of(new StatusNotice(
                ErrorCode.METADATA_DIVERGED,
                "the metadata of node " + nodeId + " differs from that of nodes " + found.others() + " at index "
                        + found.index() + " (" + parts + "); " + remedy,
                "the node deletes nothing meanwhile; this is a defect, so report it with: raftlog debug bundle",
                Severity.PROBLEM));
    }
}
